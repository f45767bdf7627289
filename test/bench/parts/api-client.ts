// The process of `bench api` that runs in the network of the machines, as a client on their link. It starts the
// baseline there too: three replicas of Kubernetes if their programs are in the PATH, else the plain TLS server. It
// prints the figures.
import { join } from 'node:path'
import { measureFirst } from '../busy.ts'
import { describeLoad } from '../cluster.ts'
import { answer, type BenchOptions, type Figure } from '../figures.ts'
import { kubeconfigAccess } from '../kubeconfig-access.ts'
import { figuresOfRow } from './api-bounds.ts'
import { askOnce, requests } from './api-loads.ts'
import { quotaFigures } from './api-quota.ts'
import { apiSizes, measureRounds } from './api-rounds.ts'
import { type Server, type Side, type StartedSide, startKubernetes, startPlain } from './api-sides.ts'
import type { Stage } from './api-stages.ts'
import { missingPrograms, threeReplicas } from './control-plane.ts'

/** What api.ts passes as the argument. */
export interface ApiOrder {
  readonly options: BenchOptions
  readonly only: readonly Stage[]
  readonly kubeconfig: string
  /** A folder for files that are gone afterwards. */
  readonly folder: string
  readonly peers: readonly Server[]
  /** In a user namespace this process only seems to be root, and may not raise its priority. */
  readonly rootless: boolean
}

// api.ts wrote it.
const order: ApiOrder = JSON.parse(process.argv[2] ?? '')
const size = order.options.quick ? apiSizes.quick : apiSizes.full
const say = (line: string): void => void (order.options.json ? process.stderr : process.stdout).write(`${line}\n`)
const ours: Side = { name: 'Shoal', servers: order.peers, access: kubeconfigAccess(order.kubeconfig) }

/** It answers with the same Pod as Shoal. */
async function startPlainTwin(): Promise<StartedSide> {
  const whole = await askOnce(ours, requests.get.copy()(0))
  const pod = whole.subarray(whole.indexOf('{'), whole.lastIndexOf('}') + 1).toString()
  return startPlain({
    kubeconfig: order.kubeconfig,
    host: '127.0.0.1',
    logFile: join(order.folder, 'plain.log'),
    pod,
    pods: size.pods,
  })
}

async function first(measure: () => Promise<readonly Figure[]>): Promise<readonly Figure[]> {
  const stepBack = order.rootless ? undefined : measureFirst()
  return measure().finally(stepBack)
}

async function besideBaseline(): Promise<readonly Figure[]> {
  const missing = missingPrograms()
  const kind = missing.length === 0 ? 'kubernetes' : 'plain'
  say(
    kind === 'kubernetes'
      ? 'in turns with three replicas of Kubernetes'
      : `in turns with a plain TLS server; not in the PATH: ${missing.join(', ')}`,
  )
  const baseline = kind === 'kubernetes' ? await startKubernetes('Kubernetes', threeReplicas) : await startPlainTwin()
  // Not before: the baseline would have the same priority.
  return first(async () => {
    const rows = await measureRounds({ ours, baseline }, size, say, order.only)
    return rows.flatMap((row) => figuresOfRow(row, kind, baseline.name))
  }).finally(baseline.end)
}

const figures = [
  ...(order.only.some((stage) => stage !== 'quota') ? await besideBaseline() : []),
  ...(order.only.includes('quota') ? await first(() => quotaFigures(ours, size, say)) : []),
]
say(describeLoad())
process.exitCode = answer(figures, order.options, (line) => process.stdout.write(`${line}\n`))
