// Service accounts that let their Pods use no other Secrets than the listed ones.
import { equal, rejects } from 'node:assert/strict'
import { mountableSecrets } from '../../../../node/apiserver/admission/mountable-secrets.ts'

describe('apiserver / admission / mountable secrets', () => {
  const admit = async (spec: object, enforced = 'true'): Promise<unknown> => {
    const account = {
      metadata: { annotations: { 'kubernetes.io/enforce-mountable-secrets': enforced } },
      secrets: [{ name: 'own' }],
      imagePullSecrets: [{ name: 'pull' }],
    }
    const definition = { group: '', resource: 'pods' }
    return mountableSecrets.admit(
      { definition, namespace: 'a', name: 'p', object: { spec: { serviceAccountName: 'robot', ...spec } } } as never,
      { find: () => account } as never,
    )
  }
  const volume = (secretName: string): object => ({
    volumes: [
      { name: 'v', secret: { secretName } },
      { name: 'e', emptyDir: {} },
    ],
  })
  const refused = (spec: object, what: string, kind = 'secret'): Promise<void> =>
    rejects(admit(spec), {
      message: `pods "p" is forbidden: ${what} is not allowed because service account robot does not reference that ${kind}`,
    })

  it('lets the listed ones pass, and all where the account does not ask for it', async () => {
    await admit({
      ...volume('own'),
      imagePullSecrets: [{ name: 'pull' }],
      containers: [
        {
          name: 'c',
          env: [{ name: 'E', value: 'x' }],
          envFrom: [{ secretRef: { name: 'own' } }, { configMapRef: { name: 'any' } }],
        },
      ],
    })
    await admit(volume('other'), 'false')
    equal(
      mountableSecrets.handles({
        operation: 'update',
        definition: { group: '', resource: 'pods' },
        subresource: 'ephemeralcontainers',
      } as never),
      true,
    )
  })

  it('names the others, wherever a Pod uses them', async () => {
    await refused(volume('other'), 'volume with secret.secretName="other"')
    await refused(
      { containers: [{ name: 'c', env: [{ name: 'E', valueFrom: { secretKeyRef: { name: 'other', key: 'k' } } }] }] },
      'container c with envVar E referencing secret.secretName="other"',
    )
    await refused(
      { initContainers: [{ name: 'i', envFrom: [{ secretRef: { name: 'other' } }] }] },
      'init container i with envFrom referencing secret.secretName="other"',
    )
    await refused(
      { ephemeralContainers: [{ name: 'e', envFrom: [{ secretRef: { name: 'other' } }] }] },
      'ephemeral container e with envFrom referencing secret.secretName="other"',
    )
    await refused(
      { imagePullSecrets: [{ name: 'pull' }, { name: 'own' }] },
      'imagePullSecrets[1].name="own"',
      'imagePullSecret',
    )
  })
})
