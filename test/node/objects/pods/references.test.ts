// What a Pod and the volume behind its claim refer to, wherever their fields can name something.
import { deepEqual, equal } from 'node:assert/strict'
import { isMirrorPod, podReferences, volumeSecrets } from '../../../../node/objects/pods/references.ts'

const referred = (spec: object): object => {
  const { secrets, configMaps, claims } = podReferences({ metadata: { name: 'p', namespace: 'a' }, spec } as never)
  return { secrets: [...secrets], configMaps: [...configMaps], claims: [...claims] }
}

describe('objects / pods / references', () => {
  it('are found in containers of all kinds', () => {
    const container = (name: string): object => ({
      name,
      env: [
        { name: 'E', value: 'x' },
        { name: 'S', valueFrom: { secretKeyRef: { name: `${name}-key`, key: 'k' } } },
        { name: 'C', valueFrom: { configMapKeyRef: { name: `${name}-field`, key: 'k' } } },
      ],
      envFrom: [{ secretRef: { name: `${name}-all` } }, { configMapRef: { name: `${name}-map` } }],
    })
    deepEqual(
      referred({
        initContainers: [container('i')],
        containers: [container('c')],
        ephemeralContainers: [container('e')],
        imagePullSecrets: [{ name: 'pull' }, {}],
      }),
      {
        secrets: ['pull', 'i-key', 'i-all', 'c-key', 'c-all', 'e-key', 'e-all'],
        configMaps: ['i-field', 'i-map', 'c-field', 'c-map', 'e-field', 'e-map'],
        claims: [],
      },
    )
  })

  it('are found in volumes of all kinds', () => {
    const holders = ['cephfs', 'cinder', 'flexVolume', 'iscsi', 'rbd', 'scaleIO', 'storageos']
    const volumes = [
      { name: 's', secret: { secretName: 'secret' } },
      { name: 'z', azureFile: { secretName: 'azure' } },
      { name: 'd', csi: { nodePublishSecretRef: { name: 'csi' } } },
      ...holders.map((holder) => ({ name: holder, [holder]: { secretRef: { name: holder } } })),
      { name: 'm', configMap: { name: 'map' } },
      {
        name: 'j',
        projected: { sources: [{ secret: { name: 'source' } }, { configMap: { name: 'part' } }, { downwardAPI: {} }] },
      },
      { name: 'o', persistentVolumeClaim: { claimName: 'claim' } },
      { name: 'own', ephemeral: { volumeClaimTemplate: { spec: {} } } },
      { name: 'n', emptyDir: {} },
    ]
    deepEqual(referred({ containers: [], volumes }), {
      secrets: ['secret', 'azure', 'csi', ...holders, 'source'],
      configMaps: ['map', 'part'],
      claims: ['claim', 'p-own'],
    })
  })

  it('of a volume are the Secrets that nodes need, in its own namespace or that of the claim', () => {
    const secrets = (source: object): readonly string[] =>
      volumeSecrets({ metadata: { name: 'v' }, spec: { claimRef: { namespace: 'a', name: 'c' }, ...source } } as never)
    deepEqual(secrets({ rbd: { secretRef: { name: 's' } } }), ['a/s'])
    deepEqual(secrets({ iscsi: { secretRef: { name: 's', namespace: 'b' } } }), ['b/s'])
    deepEqual(secrets({ azureFile: { secretName: 's', secretNamespace: 'b' } }), ['b/s'])
    const one = (name: string): object => ({ name, namespace: 'b' })
    const csi = {
      nodePublishSecretRef: one('publish'),
      nodeStageSecretRef: one('stage'),
      nodeExpandSecretRef: one('grow'),
      controllerPublishSecretRef: one('hidden'),
      controllerExpandSecretRef: one('hidden too'),
    }
    deepEqual(secrets({ csi }), ['b/publish', 'b/stage', 'b/grow'])
    deepEqual(secrets({ hostPath: { path: '/x' } }), [])
  })

  it('tells Pods that a kubelet made up from others', () => {
    equal(isMirrorPod({ metadata: { annotations: { 'kubernetes.io/config.mirror': '' } } }), true)
    equal(isMirrorPod({ metadata: { annotations: {} } }), false)
  })
})
