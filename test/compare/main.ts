// `npm run compare`: sends the same requests to the real kube-apiserver and to Shoal's, and reports how the answers
// differ. See README.md.
import { join } from 'node:path'
import { Command } from 'commander'
import { Reference } from './reference.ts'
import type { ReferenceOptions } from './reference.ts'
import { differenceLines, meetsGoal, partMeetsGoal, tally, totalLines } from './report.ts'
import { choose, compare, planCases } from './run.ts'
import type { Choice } from './run.ts'
import type { Answer } from './server.ts'
import { readShapes } from './shapes.ts'

interface Options extends Omit<Choice, 'kinds'>, ReferenceOptions {
  readonly kind?: readonly string[]
  readonly groups: number
  readonly width: number
  readonly answers?: true
}

const pattern = (text: string): RegExp => new RegExp(text)

const options = new Command('npm run compare --')
  .option('--kind <kinds>', 'only these kinds, with commas between them', (text) => text.split(','))
  .option('--shape <pattern>', 'only shapes whose name matches', pattern)
  .option(
    '--verb <pattern>',
    'only create, apply-new, update, json, merge, strategic or apply; with a subresource: update/status',
    pattern,
  )
  .option('--path <pattern>', 'only changes that match, such as "spec.replicas = -1"', pattern)
  .option('--protobuf', 'only requests that are sent as protobuf')
  .option('--sample <count>', 'only so many requests', Number)
  .option('--seed <number>', 'draws the sample', Number)
  .option('--groups <count>', 'show so many groups of differences', Number, 40)
  .option('--width <count>', 'show so many characters of each text', Number, 220)
  .option('--answers', 'print both answers to each request')
  .option(
    '--cache <folder>',
    "where the real server's answers are kept",
    join(import.meta.dirname, '../../.cache/compare'),
  )
  .option('--kubeconfig <file>', 'of a real server that runs already')
  .parse()
  .opts<Options>()

const printAnswers = (id: string, real: Answer, ours: Answer): void =>
  console.log(`${id}\n  real: ${JSON.stringify(real)}\n  ours: ${JSON.stringify(ours)}`)

const reference = new Reference(options)
try {
  const all = await planCases(reference, readShapes())
  const cases = choose(all, { ...options, kinds: options.kind })
  if (cases.length === 0) throw new Error('no request matches these options')
  console.log(`${cases.length} of ${all.length} requests`)
  const { outcomes, failures } = await compare(reference, cases, options.answers === true ? printAnswers : undefined)
  const counted = tally(outcomes)
  const isPart = cases.length < all.length
  const needless = isPart ? [] : [...counted.covered].filter(([, count]) => count === 0)
  const faults = [
    ...failures.map((failure) => `not compared: ${failure}`),
    ...needless.map(([{ reason }]) => `matches nothing: ${reason}`),
  ]
  console.log(
    [...differenceLines(counted, options.groups, options.width), '', ...totalLines(counted), ...faults].join('\n'),
  )
  process.exitCode = faults.length === 0 && (isPart ? partMeetsGoal(counted) : meetsGoal(counted)) ? 0 : 1
} finally {
  await reference.end()
}
