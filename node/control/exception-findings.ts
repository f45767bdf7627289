// What `shoal doctor` says of unexpected exceptions: this daemon's from its memory, those of others from their events.
import { messageOf } from '../base/errors.ts'
import { exceptionReason, exceptionRemedy, exceptionShownMs, oneLine } from '../base/exceptions.ts'
import { onNodes, reported, type ReportedFinding, warning } from '../base/findings/finding.ts'
import type { Client } from '../client/client.ts'
import { events } from '../client/resource-types.ts'
import { recentExceptions } from '../telemetry/exception-log.ts'

type Findings = readonly ReportedFinding[]

/** One bug may hit many objects; the others are left to `shoal why`. */
const maxFindings = 10

const findingOf = (nodes: readonly string[], cause: string): ReportedFinding =>
  onNodes(nodes, { ...warning('internal-error', cause, exceptionRemedy), summary: 'Internal error' })

const newest = (findings: Findings): Findings =>
  [...new Map(findings.map((one) => [one.cause, one])).values()].slice(-maxFindings)

/** Those of this daemon. */
export const ownExceptionFindings = (): Findings => newest(recentExceptions().map((text) => findingOf([], text)))

/** Those of all machines but `except`. They are read from the local copy, so this works without a quorum. */
export async function exceptionFindings(client: Client, nowMs: number, except?: string): Promise<Findings> {
  try {
    const fieldSelector = `reason=${exceptionReason}`
    const { items } = await client.resource(events).list({ fieldSelector, resourceVersion: '0' })
    const recent = items.filter(({ lastTimestamp }) => nowMs - Date.parse(lastTimestamp ?? '') < exceptionShownMs)
    const wanted = recent.filter(({ source }) => source?.component === 'shoal' && source.host !== except)
    return newest(
      wanted.map(({ source: { host = '' } = {}, message }) => findingOf([host], oneLine(`${host}: ${message}`))),
    )
  } catch (error) {
    const cause = `Internal errors of other nodes could not be read: ${messageOf(error)}`
    return [reported([], warning('check-failed', cause))]
  }
}
