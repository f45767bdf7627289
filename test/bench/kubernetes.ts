// The rounds of `bench api` on Kubernetes alone: three replicas, as Shoal is measured, in turns with a lone API server.
// No bound applies.
import { measureFirst } from './busy.ts'
import { answer, benchOptions, type Figure, shown } from './figures.ts'
import { apiSizes, measureRounds } from './parts/api-rounds.ts'
import { type Side, type StartedSide, startKubernetes } from './parts/api-sides.ts'
import { threeReplicas } from './parts/control-plane.ts'
import { medians, type Turn } from './turns.ts'

const options = benchOptions(process.argv.slice(2))
const say = (line: string): void => void (options.json ? process.stderr : process.stdout).write(`${line}\n`)

async function measure(sides: Turn<Side>): Promise<readonly Figure[]> {
  const stepBack = measureFirst()
  const rows = await measureRounds(sides, options.quick ? apiSizes.quick : apiSizes.full, say).finally(stepBack)
  const figuresOf = (side: keyof Turn<Side>): readonly Figure[] =>
    rows.map(({ name, unit, turns }) => shown(`${sides[side].name}: ${name}`, medians(turns)[side], unit))
  return [...figuresOf('ours'), ...figuresOf('baseline')]
}

const three = await startKubernetes('three replicas', threeReplicas)
let lone: StartedSide | undefined
try {
  lone = await startKubernetes('a lone API server', { replicas: 1, controllers: false })
  const figures = await measure({ ours: three, baseline: lone })
  process.exitCode = answer(figures, options, (line) => process.stdout.write(`${line}\n`))
} finally {
  await lone?.end()
  await three.end()
}
