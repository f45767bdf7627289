// The rounds of `bench api` on Kubernetes itself, so that Shoal's figures can be judged on any machine: once with three replicas, as Shoal
// is measured, and once with a lone API server. No bound applies to them.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { measureFirst } from './busy.ts'
import { secondsUntil } from './cluster.ts'
import { answer, benchOptions, type Figure } from './figures.ts'
import { kubeconfigAccess } from './kubeconfig-access.ts'
import { podOf } from './parts/api-pod.ts'
import type { ApiOrder } from './parts/api-rounds.ts'
import { type ControlPlane, startControlPlane } from './parts/control-plane.ts'
import { type Address, RawConnection, Template } from './parts/raw-client.ts'

const namespace = 'bench-api'
const startSeconds = 120
const alreadyExists = 409
const shapes = [{ name: 'three replicas', replicas: 3, controllers: true }, { name: 'a lone API server', replicas: 1, controllers: false }] as const
const options = benchOptions(process.argv.slice(2))

/** Asks again until a server that is starting does it. */
async function insist(plane: ControlPlane, server: Address, request: Template): Promise<void> {
  const took = await secondsUntil(performance.now(), startSeconds, async () => {
    const connection = await RawConnection.open(server, kubeconfigAccess(plane.kubeconfig))
    const status = await connection.ask(request.bytes).finally(() => connection.close())
    return status < 300 || status === alreadyExists
  })
  if (Number.isNaN(took)) throw new Error(['Kubernetes did not start in time. Its programs said last:', ...plane.lastWords()].join('\n'))
}

async function prepare(plane: ControlPlane, controllers: boolean): Promise<void> {
  const path = `/api/v1/namespaces/${namespace}`
  const requests = [
    new Template('GET', '/readyz'),
    new Template('POST', '/api/v1/namespaces', { metadata: { name: namespace } }),
    // Otherwise the controllers make it, and so the first Pod waits until they work.
    ...(controllers ? [] : [new Template('POST', `${path}/serviceaccounts`, { metadata: { name: 'default' } })]),
    new Template('POST', `${path}/pods`, podOf(namespace, '000000')),
  ]
  for (const server of plane.servers) for (const request of requests) await insist(plane, server, request)
}

async function measure({ folder, kubeconfig, servers }: ControlPlane): Promise<readonly Figure[]> {
  const order: ApiOrder = { options: { ...options, json: true }, namespace, pod: podOf(namespace, '######'), kubeconfig, folder, peers: servers, isJudged: false }
  const running = promisify(execFile)(process.execPath, [join(import.meta.dirname, 'parts/api-rounds.ts'), JSON.stringify(order)])
  running.child.stderr?.pipe(options.json ? process.stderr : process.stdout)
  // api-rounds.ts wrote it.
  return (JSON.parse((await running).stdout) as { readonly figures: readonly Figure[] }).figures
}

const figures: Figure[] = []
for (const shape of shapes) {
  const plane = await startControlPlane(shape)
  const stepBack = measureFirst()
  try {
    await prepare(plane, shape.controllers)
    figures.push(...(await measure(plane)).map((figure) => ({ ...figure, name: `${shape.name}: ${figure.name}` })))
  } finally {
    stepBack()
    await plane.end()
  }
}
process.exitCode = answer(figures, options, (line) => process.stdout.write(`${line}\n`))
