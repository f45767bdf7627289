// Claims for the dashboard's tests and pictures: one with fresh copies, one without any, one whose copy is overdue, and
// one whose machine is gone and that has a volume set aside.
import { timestamp } from '../../../node/base/clock.ts'
import { stringIn } from '../../../node/objects/access.ts'
import { folderReportAnnotation, folderReportText } from '../../../node/objects/volumes/deleted.ts'
import { type ShownVolume, shownVolume } from '../volumes/shown-volumes.ts'
import type { BrowserCluster } from './cluster.ts'

const claims: readonly ShownVolume[] = [
  { claim: 'photos', copies: [3, 8] },
  { claim: 'cache' },
  {
    claim: 'mail',
    copies: [190],
    failures: [{ holder: 'basil', kind: 'full', reason: 'its disk is full', tries: 38 }],
  },
  { claim: 'orders', peer: 'ember', copies: [7, 12, 17, 60, 120, 1_440, 10_080] },
]

const sizes = {
  amber: { 'pvc-photos': 41e9, 'pvc-cache': 9e4, 'pvc-mail': 7e8, 'pvc-orders-earlier': 1.1e9 },
  ember: { 'pvc-orders': 1.3e9 },
}

/** Adds them to a cluster that is filled. */
export async function addVolumes(cluster: BrowserCluster): Promise<void> {
  const patch = (path: string, body: object): Promise<unknown> =>
    cluster.api.transport().send({ method: 'PATCH', path, contentType: 'application/merge-patch+json', body })
  for (const shown of claims) {
    const volumeName = `pvc-${shown.claim}`
    const spec = {
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'local-path',
      volumeName,
      resources: { requests: { storage: '50Gi' } },
    }
    const status = { phase: 'Bound', capacity: { storage: '50Gi' } }
    const claim = await cluster.create(
      '/api/v1/namespaces/default/persistentvolumeclaims',
      { metadata: { name: shown.claim }, spec },
      status,
    )
    const claimUid = stringIn(claim, 'metadata', 'uid')
    await cluster.create('/api/v1/persistentvolumes', shownVolume(volumeName, { ...shown, claimUid }, Date.now()), {
      phase: 'Bound',
    })
    if (shown.claim !== 'orders') continue
    const annotations = { 'shoal.dev/set-aside': timestamp(Date.now() - 9 * 86_400_000) }
    await cluster.create(
      '/api/v1/persistentvolumes',
      shownVolume('pvc-orders-earlier', { claim: 'orders', claimUid, annotations }, Date.now()),
      { phase: 'Released' },
    )
  }
  for (const [peer, own] of Object.entries(sizes)) {
    const report = folderReportText({ sizes: new Map(Object.entries(own)), deleted: [], journalSinceMs: undefined })
    await patch(`/api/v1/nodes/${peer}`, { metadata: { annotations: { [folderReportAnnotation]: report } } })
  }
  await patch('/api/v1/nodes/ember', {
    spec: { taints: [{ key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' }] },
  })
}
