// Whether committed entries may have changed the protocol's own records, by their bytes. If so, the whole table of
// members is read again.
import { peerNamesPrefix } from '../../../protocol/state/rows.ts'
import { systemPrefix } from '../records.ts'

/** The API's keys under the same prefix, which every Service and every write under a quota has. */
const ofObjects = [`${systemPrefix}quotas/`, `${systemPrefix}allocations/`]
const wanted = Buffer.from(systemPrefix)

/** False only if no record can have changed. */
export function mayChangeRecords(entries: Uint8Array): boolean {
  const bytes = Buffer.from(entries.buffer, entries.byteOffset, entries.byteLength)
  for (let at = bytes.indexOf(wanted); at !== -1; at = bytes.indexOf(wanted, at + 1)) {
    const key = bytes.toString('latin1', at, at + peerNamesPrefix.length)
    if (key === peerNamesPrefix || !ofObjects.some((prefix) => key.startsWith(prefix))) return true
  }
  return false
}
