// The verb that says why something does not work: a URL, an object, or all that is in trouble. It reads its argument;
// the explanations are loaded when it runs.
import type { Finding } from '../../base/findings/finding.ts'
import type { Client } from '../../client/client.ts'
import { isNotFound } from '../../client/errors.ts'
import { foreignKindNamed, foreignKindText } from '../../objects/foreign/kinds.ts'
import { findingsOf } from '../../why/answer.ts'
import { badArgument, requestRefused } from '../errors.ts'
import { withClient } from '../kube-client.ts'
import { pastTime } from '../past-time.ts'
import { clusterFlags, type TargetFlags } from '../remote/flags.ts'
import { type CliContext, defineVerb, jsonFlag } from '../verb.ts'
import { adviceLines, fetchAdvice } from '../why/advice.ts'
import { fetchHistoryAnswer, type HistoryAnswer, historyAnswerLines } from '../history/why-lines.ts'
import type { IsStale } from '../why/lines.ts'

/** What is to be printed, once there is a client. */
interface Question {
  /** The answer ends with the cluster's advice. */
  readonly hasAdvice?: boolean
  /** The answer begins with lost logs, rollbacks and forks. Notes are only for the question about everything. */
  readonly history?: 'all' | 'none'
  readonly lines: (client: Client, isStale: IsStale, isAfterTrouble: boolean) => Promise<readonly string[]>
  readonly json: (
    client: Client,
  ) => Promise<{ readonly findings?: readonly Finding[]; readonly problems?: readonly object[] }>
}

const expected =
  'a URL, the name of a Pod, or a kind with a name, as in deployment/web, service/web, ingress/web, pvc/data, namespace/shop or node/peer-1'

const expectedWithSince = 'with --since, a workload, Ingress, claim or node, as in deployment/web; or only -n NAMESPACE'

async function aboutUrl(target: string, namespace: string | undefined): Promise<Question> {
  const url = URL.parse(target)
  if (url === null || !['http:', 'https:'].includes(url.protocol))
    throw badArgument.make({ argument: target, expected: 'a URL that begins with http:// or https://' })
  const [{ urlFindings, urlLines }, { scopeOf }] = await Promise.all([
    import('../why/url-lines.ts'),
    import('../why/reading.ts'),
  ])
  return {
    lines: async (client, isStale) => urlLines(client, url, await scopeOf(client, namespace), undefined, isStale),
    json: async (client) => ({ findings: await urlFindings(client, url, await scopeOf(client, namespace)) }),
  }
}

async function aboutObject(target: string, namespace: string): Promise<Question> {
  const [{ answerAbout, subjectNamed, whyLines }, { isNamespaced, kindNamed }] = await Promise.all([
    import('../why/lines.ts'),
    import('../../why/subjects.ts'),
  ])
  const [first = '', second] = target.split('/')
  const [word, name] = second === undefined ? ['pod', first] : [first, second]
  const kind = kindNamed(word)
  const foreign = foreignKindNamed(word)
  if (foreign !== undefined) throw requestRefused.make({ message: `${target}: ${foreignKindText(foreign)}` })
  if (kind === undefined || name === '') throw badArgument.make({ argument: target, expected })
  const where = isNamespaced(kind) ? ` in the namespace ${namespace}` : ''
  const hint =
    second !== undefined
      ? ''
      : name.includes('.')
        ? ` (a site is asked about as https://${name})`
        : ` (other kinds are named as in deployment/${name})`
  const subjectIn = async (client: Client) =>
    second === undefined ? subjectNamed(client, namespace, name) : { kind: word, namespace, name }
  const explainMissing = (error: unknown): never => {
    throw isNotFound(error)
      ? requestRefused.make({ message: `there is no ${kind.kind} ${name}${where}${hint}` }, error)
      : error
  }
  return {
    lines: async (client, isStale) => whyLines(client, await subjectIn(client), isStale).catch(explainMissing),
    json: async (client) => ({
      findings: findingsOf(await answerAbout(client, await subjectIn(client)).catch(explainMissing)),
    }),
  }
}

async function aboutAll(namespace: string | undefined): Promise<Question> {
  const [{ troubleLines, troublesIn }, { scopeOf }] = await Promise.all([
    import('../why/lines.ts'),
    import('../why/reading.ts'),
  ])
  return {
    hasAdvice: true,
    history: 'all',
    lines: async (client, isStale, isAfterTrouble) =>
      troubleLines(client, await scopeOf(client, namespace), isStale, isAfterTrouble),
    json: async (client) => {
      const answers = await troublesIn(client, await scopeOf(client, namespace))
      return { findings: answers.flatMap(findingsOf) }
    },
  }
}

function aboutPresent(target: string | undefined, namespace: string | undefined): Promise<Question> {
  if (target === undefined) return aboutAll(namespace)
  return target.includes('://') ? aboutUrl(target, namespace) : aboutObject(target, namespace ?? 'default')
}

/** The title under which the history knows the object. */
async function titleIn(target: string, namespace: string): Promise<string> {
  const { isNamespaced, kindNamed } = await import('../../why/subjects.ts')
  const { titleOf } = await import('../../notify/model/problem.ts')
  const [word = '', name = ''] = target.split('/')
  const kind = kindNamed(word)
  // The history has these under their workload, and the content of a namespace under its own name.
  if (kind === undefined || name === '' || ['Pod', 'ReplicaSet', 'Namespace'].includes(kind.kind))
    throw badArgument.make({ argument: target, expected: expectedWithSince })
  return titleOf({ kind: kind.kind, namespace: isNamespaced(kind) ? namespace : '', name })
}

async function aboutPast(since: string, target: string | undefined, namespace: string | undefined): Promise<Question> {
  const nowMs = Date.now()
  const sinceMs = pastTime(since, nowMs)
  const title = target === undefined ? undefined : await titleIn(target, namespace ?? 'default')
  const { fetchHistory, historyJson, historyLines } = await import('../notify/history.ts')
  const filter = { sinceMs, namespace, title }
  return {
    history: 'none',
    lines: async (client) => historyLines(await fetchHistory(client), filter, nowMs),
    json: async (client) => ({ problems: historyJson(await fetchHistory(client), filter) }),
  }
}

async function historyFor(client: Client, { history }: Question): Promise<HistoryAnswer> {
  if (history === 'none') return { findings: [] }
  const { findings, ...rest } = await fetchHistoryAnswer(client)
  return { ...rest, findings: findings.filter(({ severity }) => history === 'all' || severity !== 'note') }
}

/** Prints the answer, and before it that there is no quorum, if so. */
async function answer(context: CliContext, flags: TargetFlags, question: Question, namespace?: string): Promise<void> {
  const { Freshness } = await import('../why/freshness.ts')
  const { noQuorumDetails, noQuorumLine } = await import('../why/quorum-lines.ts')
  const freshness = new Freshness()
  const isStale = (): boolean => freshness.ageMs !== undefined
  const print = async (client: Client): Promise<void> => {
    const history = await historyFor(client, question)
    const isAfterTrouble = history.findings.some(({ severity }) => severity === 'broken')
    // An object may be missing only on this side of a fork.
    for (const line of historyAnswerLines(history)) context.out(line)
    if (history.isRefused === true) return
    const lines = await freshness
      .afterElection(() => question.lines(client, isStale, isAfterTrouble))
      .finally(() => {
        // Also before an error: an object that an old copy lacks may exist.
        if (freshness.ageMs !== undefined) context.out(noQuorumLine(freshness.ageMs))
      })
    const details = isStale() ? [...(await noQuorumDetails(client, namespace ?? '', history)), ''] : []
    for (const line of [...details, ...lines]) context.out(line)
    const advice = question.hasAdvice ? await fetchAdvice(context, client, namespace) : []
    for (const line of adviceLines(advice)) context.out(line)
  }
  await withClient(context, flags, print, { onHeaders: (headers) => freshness.observe(headers) })
}

/** The same as one JSON document. */
async function answerAsJson(
  context: CliContext,
  flags: TargetFlags,
  question: Question,
  namespace?: string,
): Promise<void> {
  const { Freshness } = await import('../why/freshness.ts')
  const { noQuorumFinding } = await import('../why/quorum-lines.ts')
  const freshness = new Freshness()
  const print = async (client: Client): Promise<void> => {
    const { findings: ofHistory, fork, isRefused } = await historyFor(client, question)
    if (isRefused === true) return context.out(JSON.stringify({ findings: ofHistory }, null, 2))
    const { findings = [], problems } = await freshness.afterElection(() => question.json(client))
    const isTold = ofHistory.some(({ code }) => code === 'no-quorum')
    const ofQuorum = freshness.ageMs === undefined || isTold ? [] : [noQuorumFinding(freshness.ageMs)]
    const advice = question.hasAdvice ? await fetchAdvice(context, client, namespace) : undefined
    context.out(JSON.stringify({ findings: [...ofHistory, ...ofQuorum, ...findings], fork, problems, advice }, null, 2))
  }
  await withClient(context, flags, print, { onHeaders: (headers) => freshness.observe(headers) })
}

export const whyVerb = defineVerb({
  usage: 'why [what]',
  summary: 'explain why a URL, project, service or other object does not work, and how to fix it',
  flags: [
    ...clusterFlags,
    jsonFlag,
    ['-n, --namespace <name>', 'the project or namespace (default: `default` for an object, otherwise all)'],
    ['--since <time>', 'list past problems since a duration ago (12h, 2d) or a time (14:05, 2026-01-31)'],
  ],
  examples: [
    'shoal why',
    'shoal why --since 12h',
    'shoal why https://shop.example.org/cart',
    'shoal why shop',
    'shoal why web -n shop',
    'shoal why web-7d4b9-x2x4v',
    'shoal why deployment/web -n shop',
    'shoal why service/web',
    'shoal why namespace/shop',
  ],
  run: async (context, [target], flags) => {
    const namespace = flags.namespace
    const since = flags.since
    const asked = since !== undefined ? aboutPast(since, target, namespace) : aboutPresent(target, namespace)
    if (flags.json === true) await answerAsJson(context, flags, await asked, namespace)
    else await answer(context, flags, await asked, namespace)
    return 0
  },
})
