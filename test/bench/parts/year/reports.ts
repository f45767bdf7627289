// Compares what the cluster of `bench year` reports with what its visitor has seen.
import { setTimeout as sleep } from 'node:timers/promises'
import { configMaps } from '../../../../node/client/resource-types.ts'
import { siteChecksMetadata } from '../../../../node/ingress/model/site-checks.ts'
import { startSink } from '../../../support/notify/sink.ts'
import { host } from '../uptime/project.ts'
import { Violation } from './model.ts'
import type { Outage } from './observer.ts'
import type { Owner } from './owner.ts'
import { brokenMark, namespace } from './project.ts'

/** An outage of this length must be reported. */
const longOutageMs = 5 * 60_000
/** How long after an outage its report may begin. */
const reportDelayMs = 3 * 60_000
/** Long enough for a false alarm to be confirmed and recorded. */
const restMs = 130_000

/** A problem of `shoal why --since --json`. */
interface Recorded {
  readonly code: string
  readonly cause: string
  readonly since: string
  readonly until: string | null
}

/** A year may leave these behind, and they are no reason for an outage. */
const isAboutData = ({ code }: Recorded): boolean => /^(copy|copies|backup)-|^volume-set-aside$/.test(code)

async function recorded({ machines }: Owner): Promise<readonly Recorded[]> {
  const problems: readonly Recorded[] = JSON.parse(await machines.shoal('why', '--since', '1d', '--json')).problems
  return problems.filter((problem) => !isAboutData(problem))
}

const overlaps = ({ since, until }: Recorded, { fromMs, toMs }: Outage): boolean =>
  Date.parse(since) <= toMs + reportDelayMs && (until === null || Date.parse(until) >= fromMs)

/** Every long outage is in the history, and no site check has failed without an outage. */
export async function checkReports(owner: Owner): Promise<void> {
  const problems = await recorded(owner)
  const { outages } = owner.observer
  const long = outages.filter(({ fromMs, toMs }) => toMs - fromMs >= longOutageMs)
  const missed = long.find((outage) => !problems.some((problem) => overlaps(problem, outage)))
  if (missed !== undefined) throw new Violation(`the outage of ${new Date(missed.fromMs).toJSON()} was not reported`)
  const ofChecks = problems.filter(({ code }) => /^(url|site)-/.test(code))
  const possible = [...outages, ...owner.observer.pauses]
  const invented = ofChecks.find((problem) => !possible.some((outage) => overlaps(problem, outage)))
  if (invented !== undefined) throw new Violation(`a site that worked was reported: ${JSON.stringify(invented)}`)
}

const storedResults = ({ machines }: Owner) =>
  machines.client.resource(configMaps).get(siteChecksMetadata.name, siteChecksMetadata.namespace)

function untilHealthy(owner: Owner): Promise<void> {
  return owner.until('the site check to pass, and all problems to end', async () => {
    const hasPassed = (await storedResults(owner)).data?.['results']?.includes('"passed"') === true
    return hasPassed && (await recorded(owner)).every(({ until }) => until !== null)
  })
}

/** Nothing happens, so nothing may be reported, and no result written. */
async function rest(owner: Owner): Promise<void> {
  await untilHealthy(owner)
  const state = async () => JSON.stringify([await recorded(owner), await storedResults(owner)])
  const before = await state()
  await sleep(restMs)
  const after = await state()
  if (after !== before) throw new Violation(`a healthy cluster went from ${before} to ${after}`)
}

/** The application fails for up to five minutes while its Pods stay Ready. A receiver must be told. */
async function breakSite(owner: Owner): Promise<void> {
  const { machines } = owner
  using sink = await startSink(machines.cluster)
  const isTold = (): boolean => sink.messages.some(({ text }) => text.includes(host))
  await machines.shoal('notify', 'add', sink.url)
  await machines.shoal('exec', '-p', namespace, 'web', '--', 'touch', brokenMark)
  const endMs = performance.now() + longOutageMs
  while (!isTold() && performance.now() < endMs) await sleep(1_000)
  await machines.shoal('exec', '-p', namespace, 'web', '--', 'rm', brokenMark)
  await owner.until('a message about the site', async () => isTold())
  await untilHealthy(owner)
  await machines.shoal('notify', 'remove', 'webhook')
}

/** By their names in a step. */
export const reportActions = { rest, 'break-site': breakSite }
