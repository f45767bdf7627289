// The official JavaScript client in a Pod, with the token and the address that the Pod is given.
import { deepEqual, equal } from 'node:assert/strict'
import { join } from 'node:path'
import { newestRelease } from '../../../../node/base/releases.ts'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'
import type { TestCluster } from '../../../support/clusters/cluster.ts'
import { eventually } from '../../../support/eventually.ts'
import { logOf, startProgram, webContainer } from './in-pod.ts'

/** Runs client-program.mjs to its end. */
export async function testClient(cluster: TestCluster): Promise<void> {
  const program = join(import.meta.dirname, 'client-program.mjs')
  const resources = ['pods', 'pods/exec', 'pods/log', 'pods/portforward', 'pods/resize', 'pods/eviction']
  await startProgram(cluster, {
    name: 'operator',
    command: [process.execPath, program, JSON.stringify(webContainer)],
    paths: [program, join(import.meta.dirname, '../../../../node_modules')],
    rules: [{ apiGroups: [''], resources, verbs: ['*'] }],
  })
  const phaseOf = async (): Promise<string | undefined> => (await cluster.get<Pod>('pod', 'operator')).status?.phase
  const phase = await eventually(
    'the end of the client',
    async () => /Succeeded|Failed/.exec((await phaseOf()) ?? '')?.[0],
    120_000,
  )
  const log = await logOf(cluster, 'operator')
  equal(phase, 'Succeeded', log)
  deepEqual(JSON.parse(log), {
    managers: true,
    conflict: 409,
    forbidden: 403,
    exec: ['inside\n', '3'],
    log: 'serving',
    forwarded: 'HTTP/1.1 200 OK',
    resized: { generation: 2, restarts: 0 },
    version: newestRelease.split('.')[1],
  })
}
