// Gives each VOLUME of a service's image the anonymous volume that Docker would create for it. Pure.
import { posix } from 'node:path'
import { isScratchFolder, plainMount } from '../../compose/service/storage.ts'
import type { Mount, Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { liveDeployment, mountsOf, runningReplicas } from '../live.ts'
import { objectName } from '../names.ts'
import { volumeMounting } from './claims.ts'
import type { Mounting } from './types.ts'

/** The volumes of the service's image, and over them those of the images in its `volumes_from`. */
function declaredMounts(service: Service, converting: Converting): readonly Mount[] {
  const { options, project } = converting
  const at = () => service.at(service.build === undefined ? 'image' : 'build')
  const own = (options.imageConfigs?.get(service.name)?.volumes ?? [])
    .map((path) => posix.resolve('/', path))
    .filter((target) => target !== '/' && !isScratchFolder(target))
    .map((target): Mount => ({ ...plainMount, at, type: 'volume', target }))
  const borrowed = (service.volumesFrom ?? []).flatMap(({ service: name, readOnly }) =>
    project.services
      .filter((lender) => lender.name === name)
      .flatMap((lender) => declaredMounts(lender, converting))
      .map((mount) => ({ ...mount, lender: mount.lender ?? name, readOnly: mount.readOnly || readOnly })),
  )
  return [...new Map([...own, ...borrowed].map((mount) => [mount.target, mount])).values()]
}

/** Where the file gives no number, the service may have been scaled. Scaling it back must not change its volumes. */
function hasReplicas({ name, deploy }: Service, target: string, { options }: Converting): boolean {
  if (deploy.replicas !== undefined) return deploy.replicas > 1
  const live = liveDeployment(options.live, name)
  if (live === undefined) return false
  const emptyDir = mountsOf(live).find((mount) => mount.target === target)?.volume.emptyDir
  return runningReplicas(live) > 1 || (emptyDir !== undefined && emptyDir.medium !== 'Memory')
}

function mountingOf(mount: Mount, service: Service, converting: Converting): Mounting {
  const { findings, options } = converting
  const { mode } = service.deploy
  const { target, readOnly } = mount
  if (mode !== 'global' && (!hasReplicas(service, target, converting) || mount.lender !== undefined))
    return volumeMounting(mount, service, converting)
  // Adding replicas must not take away the data that the first one has written.
  if (mode !== 'global' && options.claims?.has(objectName(`${service.name}${target}`)) === true) {
    findings.warn(mount.at(), `all replicas share the volume at ${target}, which the image declares`)
    return volumeMounting(mount, service, converting)
  }
  findings.warn(
    mount.at(),
    `the image declares the volume ${target}; each replica has its own, and loses it when it is replaced; ` +
      'to keep it, name it under volumes',
  )
  const backing = { kind: 'other', source: { emptyDir: {} }, isLasting: false, fill: 'image' } as const
  return { origin: mount.at(), target, readOnly, backing }
}

/** The volumes that the image declares at paths where the service mounts nothing else. Adds their claims. */
export function imageVolumes(
  service: Service,
  others: readonly Mounting[],
  converting: Converting,
): readonly Mounting[] {
  const taken = new Set([...service.mounts, ...others].map(({ target }) => target))
  return declaredMounts(service, converting)
    .filter(({ target }) => !taken.has(target))
    .map((mount) => mountingOf(mount, service, converting))
}
