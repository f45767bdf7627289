// What `shoal why` says first: lost logs, nodes that were set back, and a fork with its differences.
import { memberStartsCode } from '../../base/control.ts'
import { broken, type Finding, reported, warning } from '../../base/findings/finding.ts'
import type { ForkView } from '../../base/findings/history.ts'
import type { Client } from '../../client/client.ts'
import { ApiError, ifOutOfReach } from '../../client/errors.ts'
import { controlRoutes } from '../../control/routes.ts'
import { setBackRefusal } from '../../objects/no-quorum.ts'
import { askThrough } from '../kube-client.ts'
import { plainLine } from '../pod-words.ts'
import { choiceLines, differenceLines } from './fork-lines.ts'

/** How the nodes' histories stand. */
export interface HistoryAnswer {
  readonly findings: readonly Finding[]
  /** Only for an administrator. */
  readonly fork?: ForkView | undefined
  /** The node was set back, and answers no further question. */
  readonly isRefused?: true
}

/** Nothing for a user who may not see the nodes, or from a node up to 0.3.0. */
async function askAboutHistory(client: Client): Promise<HistoryAnswer> {
  const report = await askThrough(client, controlRoutes.history.request()).catch(ifOutOfReach(undefined))
  const findings = report?.findings ?? []
  if (!findings.some(({ code }) => code === 'history-forked')) return { findings }
  const compared = await askThrough(client, controlRoutes.fork.request()).catch(ifOutOfReach(undefined))
  return { findings, fork: compared?.fork }
}

/** The same, with a refusal as a finding: a node that starts or lags behind can still explain its objects. */
export async function fetchHistoryAnswer(client: Client): Promise<HistoryAnswer> {
  try {
    return await askAboutHistory(client)
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    if (error.message.includes(memberStartsCode)) return { findings: [] }
    const [node, remedy] = error.message.split(` ${setBackRefusal}. `)
    if (remedy !== undefined) {
      const cause = `${node} ${setBackRefusal}. Until then it refuses all kubeconfigs. Its Pods keep running`
      return { findings: [reported([], broken('node-set-back', cause, `${remedy}.`))], isRefused: true }
    }
    return { findings: [reported([], warning('check-failed', `cannot compare the nodes' logs: ${error.message}`))] }
  }
}

/** Whether it names the reason for a lost quorum, and its remedy. */
export const explainsQuorum = ({ findings }: HistoryAnswer): boolean =>
  findings.some(({ code, severity }) => severity === 'broken' && code !== 'node-unhealthy')

/** Whether the history has forked, so that another side may have a quorum. */
export const isForked = ({ findings }: HistoryAnswer): boolean => findings.some(({ code }) => code === 'history-forked')

/** Each finding with its remedy, and an empty line at the end. */
export function historyAnswerLines({ findings, fork }: HistoryAnswer): readonly string[] {
  const lines = findings.flatMap(({ code, severity, cause, remedy }) => {
    const isCompared = code === 'history-forked' && fork !== undefined
    const details = isCompared ? [...differenceLines(fork), ...choiceLines(fork)] : [plainLine(remedy)]
    return [plainLine(`${severity}: ${cause}.`), ...details.filter((line) => line !== '').map((line) => `  ${line}`)]
  })
  return lines.length === 0 ? [] : [...lines, '']
}
