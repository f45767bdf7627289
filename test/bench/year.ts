// shoal bench year: an owner's random steps on a real cluster, checked against a model. docs/development.md lists the
// steps and what must hold. Each seed is a year of 52 steps on a new cluster.
import { rm } from 'node:fs/promises'
import { missingPackages } from '../runner/machine.ts'
import { rootless } from '../support/clusters/cluster.ts'
import { answer, benchOptions, count, shown } from './figures.ts'
import { copyOfSources } from './parts/uptime/sources.ts'
import { parseSteps } from './parts/year/steps.ts'
import { runYear, seededSteps, type Steps, type YearResult } from './parts/year/year.ts'

const stepsPerYear = 52
const quickSteps = 10

const options = benchOptions(process.argv.slice(2))
const print = process.stdout.write.bind(process.stdout)
// The years report their progress on standard output.
if (options.json) process.stdout.write = process.stderr.write.bind(process.stderr)

const fullYear = (seed: number): Steps =>
  function* (model) {
    yield* seededSteps(seed, stepsPerYear)(model)
    yield* parseSteps('rest,break-site')
  }

function* chosenYears(): Iterable<readonly [name: string, steps: Steps]> {
  if (options.replay !== undefined) {
    const steps = parseSteps(options.replay)
    yield [`replay-${process.pid}`, () => steps]
    return
  }
  let left = options.steps ?? (options.quick ? quickSteps : stepsPerYear)
  for (let seed = options.seed ?? 1; left > 0; seed++, left -= stepsPerYear)
    yield [String(seed), left < stepsPerYear ? seededSteps(seed, left) : fullYear(seed)]
}

async function main(): Promise<number> {
  if (rootless || missingPackages(['e2fsprogs', 'xfsprogs']).length > 0) {
    process.stderr.write('bench year mounts disks: it needs root and the packages e2fsprogs and xfsprogs\n')
    return 2
  }
  await using cleanUp = new AsyncDisposableStack()
  const sources = cleanUp.adopt(await copyOfSources(), (folder) => rm(folder, { recursive: true }))
  const results: YearResult[] = []
  for (const [name, steps] of chosenYears()) {
    const result = await runYear(name, steps, sources)
    if (result.failure !== undefined) process.stdout.write(`${result.failure}\n`)
    results.push(result)
  }
  const total = (key: 'passedSteps' | 'acknowledgedRows') => results.reduce((sum, result) => sum + result[key], 0)
  const failed = results.filter(({ failure }) => failure !== undefined)
  const figures = [
    shown('steps passed', total('passedSteps'), ''),
    shown('acknowledged rows', total('acknowledgedRows'), ''),
    count('years that failed', failed.length, '', { atMost: 0 }),
  ]
  return answer(figures, options, (line) => print(`${line}\n`))
}

process.exitCode = await main()
