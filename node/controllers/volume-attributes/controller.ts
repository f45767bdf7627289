// Keeps a VolumeAttributesClass that is deleted until no claim and no volume names it. To change a volume is the work
// of its CSI driver's resizer. Keys are names of classes. Source: Kubernetes concepts, Volume Attributes Classes.
import { together } from '../../client/informer.ts'
import {
  persistentVolumeClaims as claimType,
  persistentVolumes as volumeType,
  volumeAttributesClasses as classType,
} from '../../client/resource-types.ts'
import { attributesProtection } from '../../objects/volumes/annotations.ts'
import { attributeClassesOf } from '../../objects/volumes/classes.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { setFinalizers } from '../finalizers.ts'

/** The controller that protects VolumeAttributesClasses. */
export function volumeAttributesController({ client, informers }: ControllerDeps): Controller {
  const classes = informers.of(classType)
  const claims = informers.of(claimType)
  const volumes = informers.of(volumeType)

  const isNamed = (name: string): boolean =>
    volumes.cache.list().some(({ spec }) => spec?.volumeAttributesClassName === name) ||
    claims.cache.list().some((claim) => attributeClassesOf(claim).includes(name))

  const watch = (sink: KeySink): (() => void) => {
    const addEnding = (): void => {
      for (const { metadata } of classes.cache.list())
        if (metadata.deletionTimestamp !== undefined) sink.add(metadata.name ?? '')
    }
    return together(classes.onChange(addEnding), claims.onChange(addEnding), volumes.onChange(addEnding))
  }

  return {
    name: 'volume-attributes',
    watch,
    reconcile: async (name) => {
      const known = classes.cache.get(name)
      const { deletionTimestamp, finalizers = [] } = known?.metadata ?? {}
      if (
        known === undefined ||
        deletionTimestamp === undefined ||
        !finalizers.includes(attributesProtection) ||
        isNamed(name)
      )
        return settled
      await setFinalizers(
        client,
        classes,
        known,
        finalizers.filter((one) => one !== attributesProtection),
      )
      return settled
    },
  }
}
