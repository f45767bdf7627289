// Makes the cluster's own storage classes once, see plan.ts.
import { ifAlreadyExists } from '../../client/errors.ts'
import { namespaces as namespaceType, storageClasses as classType } from '../../client/resource-types.ts'
import { type Controller, type ControllerDeps, settled } from '../controller.ts'
import { levelLookMs } from '../limits.ts'
import { type FeatureClass, markedNamespace, planStorageClass } from './plan.ts'

/** The controller of the cluster's own storage classes. Its key is the namespace that carries the marks. */
export function storageClassController(deps: ControllerDeps, further: readonly FeatureClass[]): Controller {
  const namespaces = deps.informers.of(namespaceType)
  const classes = deps.informers.of(classType)
  return {
    name: 'storageclass',
    watch: (sink) => namespaces.onChange(({ object }) => {
      if (object.metadata.name === markedNamespace) sink.add(markedNamespace)
    }),
    reconcile: async (key) => {
      const namespace = namespaces.cache.get(key)
      const plan = planStorageClass(namespace, classes.cache.list(), further, deps.featureLevel())
      if (plan.kind === 'nothing') return settled
      if (plan.kind === 'later') return deps.featureLevel === undefined ? settled : { againAfterMs: levelLookMs }
      await deps.client.resource(classType).create(plan.storageClass).then((made) => classes.assume(made), ifAlreadyExists(undefined))
      namespaces.assume(await deps.client.resource(namespaceType).patch(key, undefined, { metadata: { uid: namespace?.metadata.uid, annotations: { [plan.mark]: 'true' } } }))
      return settled
    },
  }
}
