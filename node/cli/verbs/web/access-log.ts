// shoal access-log: prints the requests that the proxies of all nodes have logged.
import { someOf } from '../../../base/many.ts'
import { accessLogPath, maxAccessLogLines } from '../../../ingress/model/traffic/paths.ts'
import { numberIn, objectsIn, stringIn, stringsIn } from '../../../objects/access.ts'
import type { JsonObject } from '../../../objects/json.ts'
import { pastTime } from '../../past-time.ts'
import { clusterFlags } from '../../remote/flags.ts'
import { table } from '../../table.ts'
import { defineVerb, type Flags, integerFlag } from '../../verb.ts'
import { connected, type Running } from '../team/run.ts'

const defaultTail = 100
const heading = ['TIME', 'CLIENT', 'STATUS', 'BYTES', 'DURATION', 'REQUEST']
const noEntries =
  'No logged request matches. To log requests, set x-shoal.access_log or the annotation shoal.dev/access-log to true.'

const accessLogFlags = [
  ['-n, --namespace <name>', 'the namespace or project (default: all)'],
  ['--since <time>', 'show requests since a duration ago (90m, 2d) or a time (14:05, 2026-01-31)'],
  ['--until <time>', 'show only requests before this time, in the same formats'],
  ['--tail <n>', `the number of requests (default: ${defaultTail}; with --since, the maximum of ${maxAccessLogLines})`],
  ['--json', 'print all fields, one request per line'],
  ...clusterFlags,
] as const
type Query = Running<readonly [host?: string], Flags<typeof accessLogFlags>>

/** Visitors choose these texts, and must not control the terminal. The escapes are valid in JSON too. */
const escaped = (text: string): string =>
  text.replaceAll(/\p{Control}/gu, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`)

const cellsOf = (entry: JsonObject): readonly string[] => [
  stringIn(entry, 'time'),
  stringIn(entry, 'client'),
  String(numberIn(entry, 'status')),
  String(numberIn(entry, 'bytes')),
  `${numberIn(entry, 'durationMs')} ms`,
  `${stringIn(entry, 'method')} ${stringIn(entry, 'host')}${stringIn(entry, 'path')}`,
]

function queryOf({ connection, args: [host = ''], flags }: Query, tail: number): string {
  const query = new URLSearchParams({ host: host.toLowerCase(), tail: String(tail) })
  if (flags.namespace !== undefined) query.set('namespace', flags.namespace)
  for (const flag of ['since', 'until'] as const) {
    const text = flags[flag]
    if (text === undefined) continue
    query.set(`${flag}Ms`, String(Math.max(0, Math.floor(pastTime(text, connection.clock.wallMs(), flag)))))
  }
  return query.toString()
}

async function printAccessLog(running: Query): Promise<boolean> {
  const { context, connection, flags } = running
  const tail = integerFlag(
    flags,
    'tail',
    flags.since === undefined ? defaultTail : maxAccessLogLines,
    1,
    maxAccessLogLines,
  )
  const { askNewPath } = await import('../../team/settings.ts')
  const answer = await askNewPath(connection.transport, `${accessLogPath}?${queryOf(running, tail)}`, 'access log')
  const entries = objectsIn(answer, 'items')
  const lines =
    flags.json === true ? entries.map((entry) => JSON.stringify(entry)) : table([heading, ...entries.map(cellsOf)])
  if (entries.length === 0) context.err(noEntries)
  else context.out(lines.map(escaped).join('\n'))
  if (entries.length === maxAccessLogLines)
    context.err(`These are the last ${tail} requests. Use --until for earlier ones.`)
  const missing = stringsIn(answer, 'missing')
  if (missing.length > 0)
    context.err(`The requests of these nodes are missing, as they did not answer: ${someOf(missing)}`)
  return missing.length === 0
}

/** The command. It exits with status 1 if a node did not answer. */
export const accessLogVerb = defineVerb({
  usage: 'access-log [host]',
  summary: 'show the logged requests to Ingresses and Gateways, from all nodes',
  flags: accessLogFlags,
  examples: ['shoal access-log shop.example.org', 'shoal access-log -n shop --since 12h --until 11h --json'],
  run: connected(printAccessLog),
})
