// A cluster with the guest `ant`, in which all that the guest must not see contains the word `hidden`.
import type { Transport } from '../../../node/client/types.ts'
import type { JsonObject } from '../../../node/objects/json.ts'

/** A Pod in which each kind of place has a secret word: that of the Pod itself on the guest, `hidden` on others. */
export const podOn = (node: string, name: string, word: string): JsonObject => ({
  metadata: { name, labels: { app: name }, annotations: { note: word }, finalizers: [`example.com/${word}`] },
  spec: {
    nodeName: node,
    restartPolicy: 'Never',
    schedulerName: word,
    volumes: [
      { name: 'v', secret: { secretName: word } },
      { name: 'c', configMap: { name: word } },
    ],
    nodeSelector: { word },
    initContainers: [
      { name: 'side', image: word, restartPolicy: 'Always', ports: [{ name: 'side', containerPort: 81 }] },
    ],
    containers: [
      {
        name: 'main',
        image: word,
        command: [word],
        env: [{ name: 'WORD', value: word }],
        ports: [{ name: 'web', containerPort: 80, hostPort: 8080, hostIP: '127.0.0.1' }],
      },
    ],
  },
})

export const volumeOn = (node: string, name: string, word: string): JsonObject => ({
  metadata: { name, annotations: { note: word }, finalizers: ['shoal.dev/local-path', 'example.com/other'] },
  spec: {
    capacity: { storage: '1Gi' },
    accessModes: ['ReadWriteOnce'],
    local: { path: `/volumes/${word}` },
    persistentVolumeReclaimPolicy: 'Delete',
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }] }],
      },
    },
  },
})

/** Creates Nodes, Pods, Secrets, ConfigMaps, volumes and a network policy. */
export async function createObjects(admin: Transport): Promise<void> {
  const make = (path: string, body: JsonObject): Promise<unknown> => admin.send({ method: 'POST', path, body })
  for (const name of ['ant', 'bee']) await make('/api/v1/nodes', { metadata: { name } })
  for (const name of ['near', 'hidden']) {
    await make('/api/v1/namespaces/default/secrets', { metadata: { name }, stringData: { word: name } })
    await make('/api/v1/namespaces/default/configmaps', { metadata: { name }, data: { word: name } })
  }
  for (const [node, name, word] of [
    ['ant', 'near', 'near'],
    ['bee', 'far', 'hidden'],
    ['', 'new', 'hidden'],
  ] as const) {
    await make('/api/v1/namespaces/default/pods', podOn(node, name, word))
    const address = name === 'near' ? '10.244.0.2' : '10.244.1.2'
    if (node !== '')
      await admin.send({
        method: 'PATCH',
        path: `/api/v1/namespaces/default/pods/${name}/status`,
        contentType: 'application/merge-patch+json',
        body: {
          status: {
            phase: 'Running',
            podIP: address,
            podIPs: [{ ip: address }],
            message: word,
            conditions: [{ type: 'Ready', status: 'True', message: word }],
          },
        },
      })
  }
  for (const [node, name, word] of [
    ['ant', 'volume-near', 'near'],
    ['bee', 'volume-far', 'hidden'],
    ['ant', 'volume-old', 'near'],
  ] as const)
    await make('/api/v1/persistentvolumes', volumeOn(node, name, word))
  await admin.send({ method: 'DELETE', path: '/api/v1/persistentvolumes/volume-old' })
  await make('/apis/networking.k8s.io/v1/namespaces/default/networkpolicies', {
    metadata: { name: 'policy' },
    spec: {
      podSelector: { matchLabels: { app: 'near' } },
      policyTypes: ['Ingress', 'Egress'],
      ingress: [{ from: [{ podSelector: { matchLabels: { app: 'far' } } }], ports: [{ port: 'web' }] }],
      egress: [{ to: [{ podSelector: {} }], ports: [{ port: 'web' }, { port: 'side' }] }],
    },
  })
}
