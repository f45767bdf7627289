// What the API of a cluster of three gives to many clients at once: reads, writes, long lists, watches and a mass
// deletion, and the memory that 10,000 Pods take. The Pods are for a scheduler that does not exist, so none of them
// runs. parts/api-client.ts measures, in turns with Kubernetes or with a plain TLS server. `--only create1,quota` runs
// some stages alone.
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../node/client/client.ts'
import { namespaces, pods } from '../../node/client/resource-types.ts'
import { runProgram } from '../../node/cli/child.ts'
import { yardPid } from '../../node/cli/machines/yard-process.ts'
import { rootless } from '../support/clusters/cluster.ts'
import { BenchCluster, secondsUntil } from './cluster.ts'
import { benchOptions } from './figures.ts'
import type { ApiOrder } from './parts/api-client.ts'
import { namespace, podOf } from './parts/api-pod.ts'
import { chosenStages } from './parts/api-stages.ts'

const apiPort = 6443
const accountTimeoutSeconds = 20

/** Makes the namespace and the first Pod, which is refused until the namespace has its service account. */
async function prepare(client: Client): Promise<void> {
  await client.resource(namespaces).create({ metadata: { name: namespace } })
  const took = await secondsUntil(performance.now(), accountTimeoutSeconds, async () => {
    await client.resource(pods).create(podOf(namespace, '000000'))
    return true
  })
  if (Number.isNaN(took)) throw new Error('the first Pod could not be created')
}

const options = benchOptions(process.argv.slice(2))
const only = chosenStages(options.only)
// The baselines have no tunnel between their replicas either.
const cluster = await BenchCluster.open(options.home, '--overlay', 'vxlan')
const folder = mkdtempSync(join(cluster.home, 'bench-'))
try {
  const client = await cluster.client(cluster.names[0] ?? '')
  await prepare(client)
  const pids = await cluster.local.pids()
  const order: ApiOrder = {
    options,
    only,
    rootless,
    folder,
    kubeconfig: cluster.local.kubeconfig,
    peers: cluster.local.machines.map(({ name, address }) => ({
      host: address,
      port: apiPort,
      pid: pids.get(name)?.pid ?? 0,
    })),
  }
  const user = rootless ? ['-U', '--preserve-credentials'] : []
  process.exitCode = await runProgram(
    'nsenter',
    [
      '-t',
      String(yardPid(cluster.home)),
      ...user,
      '-n',
      process.execPath,
      join(import.meta.dirname, 'parts/api-client.ts'),
      JSON.stringify(order),
    ],
    process.env,
  )
  await client.resource(namespaces).delete(namespace)
} finally {
  rmSync(folder, { recursive: true, force: true })
  await cluster.close()
}
