// The real kube-controller-manager in a Pod, with all its controllers. It may only read, or it would contend with
// Shoal's own.
import { deepEqual, ok } from 'node:assert/strict'
import type { TestCluster } from '../../../support/clusters/cluster.ts'
import { condaProgram } from '../../../support/conda.ts'
import { eventually } from '../../../support/eventually.ts'
import { logOf, reading, startProgram } from './in-pod.ts'

const name = 'controller-manager'

const namesIn = (log: string, pattern: RegExp): readonly string[] =>
  [...log.matchAll(pattern)].map(([, found = '']) => found)

/** Waits until every controller has its caches, and then until one hears of a change. */
export async function testControllerManager(cluster: TestCluster): Promise<void> {
  const flags = [
    '--leader-elect=false',
    '--secure-port=0',
    '--kube-api-qps=200',
    '--kube-api-burst=400',
    '--feature-gates=WatchListClient=true',
    '--v=2',
    '--vmodule=deployment_controller=4',
  ]
  await startProgram(cluster, {
    name,
    command: [condaProgram('kube-controller-manager'), ...flags],
    rules: [{ apiGroups: ['*'], resources: ['*'], verbs: reading }],
  })
  let log = ''
  const isInSync = async (): Promise<boolean> => {
    log = await logOf(cluster, name)
    const synced = namesIn(log, /"Caches are synced" controller="([^"]+)"/g)
    const waiting = namesIn(log, /"Waiting for caches to sync" controller="([^"]+)"/g)
    const isCollecting = log.includes('Proceeding to collect garbage')
    return isCollecting && waiting.every((controller) => synced.includes(controller))
  }
  await eventually('all caches to be in sync', isInSync, 120_000).catch((error: unknown) => {
    throw new Error(`${String(error)}\n${log.slice(-6_000)}`)
  })
  const populated = new Set(namesIn(log, /"Caches populated" type="([^"]+)"/g))
  for (const type of [
    '*v1.Pod',
    '*v1.ResourceClaim',
    '*v1.ServiceCIDR',
    '*v1.VolumeAttributesClass',
    '*v1.PartialObjectMetadata',
  ])
    ok(populated.has(type), type)

  await cluster.kubectl.ok(['create', 'deployment', 'heard-of', '--image=busybox', '--replicas=0'])
  await cluster.kubectl.ok(['delete', 'deployment', 'heard-of'])
  await eventually(
    'it to hear of both',
    async () => /"Deleting deployment".*default\/heard-of/.test((log = await logOf(cluster, name))),
    60_000,
  )
  deepEqual(
    log.split('\n').filter((line) => /reflector\.go|reflector=/.test(line) && /^[EW]|fall/i.test(line)),
    [],
  )
  await cluster.kubectl.ok(['delete', 'pod', name, '--wait=false'])
}
