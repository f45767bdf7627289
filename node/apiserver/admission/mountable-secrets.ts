// Holds Pods to the Secrets that their service account lists, where the account asks for it by an annotation. Only what
// names a Secret in the Pod is looked at, as in the reference. Source: Kubernetes reference,
// `kubernetes.io/enforce-mountable-secrets`.
import { has, objectsIn, stringIn } from '../../objects/access.ts'
import type { Pod, ServiceAccount } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { forbidden } from '../status.ts'
import { findFresh } from './find-fresh.ts'
import type { AdmissionPlugin } from './types.ts'

const annotation = 'kubernetes.io/enforce-mountable-secrets'
const lists = [
  ['initContainers', 'init container'],
  ['containers', 'container'],
  ['ephemeralContainers', 'ephemeral container'],
] as const

interface Reference {
  readonly secret: string
  /** Who names it, as messages begin. */
  readonly by: string
}

function referencesOf(pod: JsonOf<Pod>): readonly Reference[] {
  const volumes = objectsIn(pod, 'spec', 'volumes')
    .filter((volume) => has(volume, 'secret'))
    .map((volume): Reference => ({ secret: stringIn(volume, 'secret', 'secretName'), by: 'volume with' }))
  const ofContainers = lists.flatMap(([list, kind]) =>
    objectsIn(pod, 'spec', list).flatMap((container): readonly Reference[] => {
      const by = `${kind} ${stringIn(container, 'name')} with`
      const single = objectsIn(container, 'env').filter((variable) => has(variable, 'valueFrom', 'secretKeyRef'))
      const whole = objectsIn(container, 'envFrom').filter((source) => has(source, 'secretRef'))
      return [
        ...single.map((variable) => ({
          secret: stringIn(variable, 'valueFrom', 'secretKeyRef', 'name'),
          by: `${by} envVar ${stringIn(variable, 'name')} referencing`,
        })),
        ...whole.map((source) => ({ secret: stringIn(source, 'secretRef', 'name'), by: `${by} envFrom referencing` })),
      ]
    }),
  )
  return [...volumes, ...ofContainers]
}

export const mountableSecrets: AdmissionPlugin = {
  name: 'MountableSecrets',
  handles: ({ operation, definition, subresource }) =>
    definition.group === '' &&
    definition.resource === 'pods' &&
    ((operation === 'create' && subresource === '') ||
      (operation === 'update' && subresource === 'ephemeralcontainers')),
  admit: async ({ definition, namespace, name, object }, world) => {
    const pod: JsonOf<Pod> = object
    const accountName = stringIn(pod, 'spec', 'serviceAccountName')
    const account: JsonOf<ServiceAccount> | undefined =
      accountName === '' ? undefined : await findFresh(world, '', 'serviceaccounts', namespace, accountName)
    if (account === undefined || stringIn(account, 'metadata', 'annotations', annotation).toLowerCase() !== 'true')
      return object
    const refuse = (what: string, kind: string): Error =>
      forbidden(
        definition,
        name,
        `${what} is not allowed because service account ${accountName} does not reference that ${kind}`,
      )
    const listed = new Set(objectsIn(account, 'secrets').map((one) => stringIn(one, 'name')))
    const wrong = referencesOf(pod).find(({ secret }) => !listed.has(secret))
    if (wrong !== undefined) throw refuse(`${wrong.by} secret.secretName="${wrong.secret}"`, 'secret')
    const forPulls = new Set(objectsIn(account, 'imagePullSecrets').map((one) => stringIn(one, 'name')))
    for (const [at, one] of objectsIn(pod, 'spec', 'imagePullSecrets').entries()) {
      if (!forPulls.has(stringIn(one, 'name')))
        throw refuse(`imagePullSecrets[${at}].name="${stringIn(one, 'name')}"`, 'imagePullSecret')
    }
    return object
  },
}
