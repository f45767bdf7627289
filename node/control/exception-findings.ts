// What `shoal doctor` says of unexpected exceptions: this daemon's from its memory, those of others from their events.
import type { DoctorReport } from '../base/control.ts'
import { messageOf } from '../base/errors.ts'
import { exceptionReason, exceptionRemedy, exceptionShownMs, oneLine } from '../base/exceptions.ts'
import type { Client } from '../client/client.ts'
import { events } from '../client/resource-types.ts'
import { recentExceptions } from '../telemetry/exception-log.ts'

type Findings = DoctorReport['findings']

/** One bug may hit many objects; the others are left to `shoal why`. */
const maxFindings = 10

const findingsOf = (texts: readonly string[]): Findings =>
  [...new Set(texts)].slice(-maxFindings).map((text) => ({ level: 'warning', text: `${text}. ${exceptionRemedy}` }))

/** Those of this daemon. */
export const ownExceptionFindings = (): Findings => findingsOf(recentExceptions())

/** Those of all machines but `except`. They are read from the local copy, so this works without a quorum. */
export async function exceptionFindings(client: Client, nowMs: number, except?: string): Promise<Findings> {
  try {
    const fieldSelector = `reason=${exceptionReason}`
    const { items } = await client.resource(events).list({ fieldSelector, resourceVersion: '0' })
    const recent = items.filter(({ lastTimestamp }) => nowMs - Date.parse(lastTimestamp ?? '') < exceptionShownMs)
    const wanted = recent.filter(({ source }) => source?.component === 'shoal' && source.host !== except)
    return findingsOf(wanted.map(({ source, message }) => oneLine(`${source?.host}: ${message}`)))
  } catch (error) {
    return [{ level: 'warning', text: `Internal errors of other machines could not be read: ${messageOf(error)}` }]
  }
}
