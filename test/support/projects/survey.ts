// Measures the conversion on other people's compose projects: `node test/support/projects/survey.ts [--warnings]
// FOLDER...`. Each project below the folders is read and converted, compared with `docker-compose config`, and shown to
// a real kube-apiserver. It ends with 1 if one of those two disagrees, or if fewer than 95 % of the projects that
// Docker Compose takes convert.
import { globSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { isDeepStrictEqual, parseArgs } from 'node:util'
import { ShoalError } from '../../../node/base/errors.ts'
import { findingText } from '../../../node/deploy/compose/errors.ts'
import { readProject } from '../../../node/deploy/compose/project.ts'
import { convert } from '../../../node/deploy/convert/convert.ts'
import { condaProgram } from '../conda.ts'
import { askOracle, type Summary, summaryOf } from './oracle.ts'
import { type RealServer, startRealServer } from './real-server.ts'

const { values, positionals } = parseArgs({ options: { warnings: { type: 'boolean' } }, allowPositionals: true })
const oracle = condaProgram('docker-compose')

interface Outcome {
  readonly verdict: 'converted' | 'refused' | 'invalid' | 'WRONG'
  readonly lines: readonly string[]
}

function differences(ours: unknown, theirs: unknown, path = ''): readonly string[] {
  if (isDeepStrictEqual(ours, theirs)) return []
  if (!(ours instanceof Object && theirs instanceof Object))
    return [`${path}: we read ${JSON.stringify(ours)}, Docker Compose ${JSON.stringify(theirs)}`]
  const keys = new Set([...Object.keys(ours), ...Object.keys(theirs)])
  return [...keys].flatMap((key) => differences(Reflect.get(ours, key), Reflect.get(theirs, key), `${path}/${key}`))
}

async function survey(folder: string, server: RealServer): Promise<Outcome> {
  const options = { folder, environment: { HOME: '/nonexistent', PWD: folder } }
  const theirs = askOracle(oracle, options)
  let ours: Summary | undefined
  try {
    const project = readProject(options)
    ours = summaryOf(project)
    if (typeof theirs === 'string') return { verdict: 'WRONG', lines: [`Docker Compose refuses it: ${theirs}`] }
    if (!isDeepStrictEqual(ours, theirs)) return { verdict: 'WRONG', lines: differences(ours, theirs) }
    const { objects, warnings } = convert(project)
    const objections = await server.objections(objects)
    if (objections.length > 0) return { verdict: 'WRONG', lines: objections }
    return { verdict: 'converted', lines: values.warnings === true ? warnings.map(findingText) : [] }
  } catch (error) {
    if (!(error instanceof ShoalError)) throw error
    return { verdict: ours === undefined && typeof theirs === 'string' ? 'invalid' : 'refused', lines: [error.message] }
  }
}

const files = positionals.flatMap((root) =>
  globSync('**/{docker-,}compose.{yml,yaml}', { cwd: root }).map((file) => resolve(root, file)),
)
const counts = { converted: 0, refused: 0, invalid: 0, WRONG: 0 }
const server = await startRealServer()
try {
  for (const folder of new Set(files.map(dirname).sort())) {
    const { verdict, lines } = await survey(folder, server)
    counts[verdict]++
    console.log([`${verdict} ${folder}`, ...lines].join('\n    '))
  }
} finally {
  await server.end()
}
const valid = counts.converted + counts.refused + counts.WRONG
console.log(
  `${counts.converted} of ${valid} convert; ${counts.WRONG} wrong; ${counts.invalid} more are invalid for Docker Compose too`,
)
process.exitCode = counts.WRONG === 0 && counts.converted >= 0.95 * valid ? 0 : 1
