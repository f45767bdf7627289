// The check of truth: `shoal doctor`, `shoal why` and a notification name the faulty node and the cause, and no other
// node. It waits for that. How long it takes is judged by `bench heal`.
import { setTimeout as sleep } from 'node:timers/promises'
import { fieldOf } from '../../../node/base/control.ts'
import type { Finding } from '../../../node/base/findings/finding.ts'
import type { Episode } from './episode.ts'
import { type FaultyCluster, patienceMs } from './faulty-cluster.ts'

/** Who tells the user. */
export const reporters = ['doctor', 'why', 'notification'] as const

/** One of them. */
export type Reporter = (typeof reporters)[number]

/** What is said about nodes. A path between two nodes names both. */
export interface Statement {
  readonly code: string
  readonly nodes: readonly string[]
  readonly cause: string
}

/** The commands are too costly to run without a pause. */
const pauseMs = 2_000

/** These tell of a fault that is over, so they outlast it, and may be only notes. */
const ofThePast = ['node-set-back', 'log-lost']

async function findingsOf(on: FaultyCluster, words: readonly string[]): Promise<readonly Statement[] | undefined> {
  const { stdout } = await on.cluster.shoal(...words, '--json')
  if (stdout === '') return undefined
  const { findings }: { readonly findings: readonly Finding[] } = JSON.parse(stdout)
  return findings
    .filter(({ code, severity }) => severity === 'broken' || severity === 'warning' || ofThePast.includes(code))
    .map(({ code, subjects, cause }) => ({
      code,
      nodes: subjects.filter(({ kind }) => kind === 'Node').map(({ name }) => name),
      cause,
    }))
    .filter(({ nodes }) => nodes.length > 0)
}

function notified({ sink, cluster }: FaultyCluster, sinceMs: number): readonly Statement[] {
  const problems = sink.messages.filter(({ atMs }) => atMs >= sinceMs).flatMap((one) => fieldOf(one, 'problems'))
  return problems
    .filter((problem) => fieldOf(problem, 'until') === null)
    .map((problem) => {
      const [code, cause] = [String(fieldOf(problem, 'code')), String(fieldOf(problem, 'cause'))]
      // A lost quorum is a problem of the cluster, with the nodes in its cause.
      const isOfQuorum = code === 'no-quorum' || code === 'log-damaged'
      const inCause = isOfQuorum ? cluster.names.filter((name) => cause.includes(name)) : []
      return { code, cause, nodes: fieldOf(problem, 'kind') === 'Node' ? [String(fieldOf(problem, 'name'))] : inCause }
    })
    .filter(({ nodes }) => nodes.length > 0)
}

/** Undefined if the command fails. As for a user, no flag says which node it should ask. */
function statementsOf(
  on: FaultyCluster,
  reporter: Reporter,
  sinceMs: number,
): Promise<readonly Statement[] | undefined> {
  return reporter === 'notification' ? Promise.resolve(notified(on, sinceMs)) : findingsOf(on, [reporter])
}

/** Those that blame only nodes without a fault. */
function falseIn(on: FaultyCluster, statements: readonly Statement[]): readonly Statement[] {
  return statements.filter(({ code, nodes }) => !ofThePast.includes(code) && !nodes.some((node) => on.faulty.has(node)))
}

/**
 * Resolves with the seconds from the fault until the reporter named it, or undefined if there is nothing to name.
 * Throws if it blames another node, or does not name this one.
 */
export async function checkTruth(episode: Episode, reporter: Reporter): Promise<number | undefined> {
  const { on, fault, nodes, startMs, daemonPid } = episode
  const untilMs = performance.now() + patienceMs
  for (;;) {
    const statements = await statementsOf(on, reporter, startMs)
    const said = JSON.stringify(statements ?? 'nothing')
    if (falseIn(on, statements ?? []).length > 0) throw new Error(`${reporter} blames a healthy node: ${said}`)
    const isNamed = (node: string) => statements?.some((one) => one.nodes.includes(node) && fault.cause.test(one.cause))
    if (nodes.every(isNamed)) return (performance.now() - startMs) / 1000
    const isOver = fault.endsWithDaemon === true && (await on.daemonPid(nodes[0])) !== daemonPid
    // In the chaos test, another node may have a fault that stays.
    if (isOver && statements?.every((one) => !one.nodes.includes(nodes[0])) === true) return undefined
    if (performance.now() > untilMs)
      throw new Error(`${reporter} does not name ${nodes.join()} and ${fault.cause}: ${said}`)
    await sleep(reporter === 'notification' ? pauseMs / 10 : pauseMs)
  }
}

/** What the reporters say about nodes without a fault. Notifications count from `sinceMs` on. */
export async function falseStatements(on: FaultyCluster, sinceMs: number): Promise<readonly string[]> {
  const found: string[] = []
  for (const reporter of reporters) {
    const statements = await statementsOf(on, reporter, sinceMs)
    if (statements === undefined) found.push(`${reporter} fails`)
    else found.push(...falseIn(on, statements).map(({ nodes, cause }) => `${reporter}: ${nodes.join()}: ${cause}`))
  }
  return found
}
