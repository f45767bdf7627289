// What the listings before and after a write say about it.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import type { ProviderFault } from '../../../node/public-dns/errors.ts'
import { CheckedWrites } from '../../../node/public-dns/providers/read-back.ts'
import type { Change, DnsRecord, ZoneRecord } from '../../../node/public-dns/types.ts'

const own: DnsRecord = { name: 'example.org', type: 'A', value: '192.0.2.1' }
const sibling = { ...own, value: '192.0.2.2' }
const mail = { ...own, name: 'mail.example.org', ttlSeconds: 300 }
const add: Change = { action: 'add', record: own }
const remove: Change = { action: 'delete', record: own }
const refusal: ProviderFault = { reason: 'ProviderFailed', detail: 'refused' }
const outage = new Error('unreachable')
const alarm = { details: { reason: 'RecordsChanged', detail: 'mail.example.org 300 A 192.0.2.1' } }

/** The last listing repeats. */
function writesWith(listings: readonly (readonly ZoneRecord[] | Error)[], fault?: ProviderFault) {
  const pauses: number[] = []
  let reads = 0
  const writer = {
    list: async () => {
      const listing = listings[Math.min(reads++, listings.length - 1)] ?? []
      if (listing instanceof Error) throw listing
      return listing
    },
    write: async () => fault,
    pause: async (ms: number) => void pauses.push(ms),
  }
  const writes = new CheckedWrites(writer, [add, { action: 'add', record: sibling }])
  return { pauses, write: async (...changes: readonly Change[]) => (await writes.write(changes))?.detail }
}

describe('public DNS / reading back', () => {
  it('needs one listing for each further write', async () => {
    const { write, pauses } = writesWith([[mail], [mail, own], [mail], outage])
    deepEqual([await write(add), await write(remove), pauses], [undefined, undefined, []])
  })

  it('waits for a listing that lags or is incomplete', async () => {
    const { write, pauses } = writesWith([[mail], [mail], [own], [mail, own]])
    deepEqual([await write(add), pauses], [undefined, [250, 1_000]])
  })

  it("reports a change without effect, or the provider's own fault", async () => {
    equal(await writesWith([[mail, { ...own, type: 'TXT' }]]).write(add), 'it did not add example.org A 192.0.2.1')
    equal(await writesWith([[own]]).write(remove), 'it did not delete example.org A 192.0.2.1')
    equal(await writesWith([[]], refusal).write(add), 'refused')
  })

  it('accepts the deletion of a duplicate, and of a record that is gone', async () => {
    equal(await writesWith([[own, own], [own]]).write(remove), undefined)
    equal(await writesWith([[]]).write(remove), undefined)
  })

  it('ignores the serial, new records, and the TTL of the written set', async () => {
    const soa = { ...own, type: 'SOA' }
    const after = [{ ...soa, value: '2' }, { ...sibling, ttlSeconds: 60 }, own, mail]
    equal(await writesWith([[soa, sibling], after]).write(add, { action: 'add', record: mail }), undefined)
  })

  it('raises an alarm for a foreign record that is gone or differs, also after a failure', async () => {
    for (const changed of [[], [{ ...mail, value: '192.0.2.9' }], [{ ...mail, ttlSeconds: 60 }]])
      await rejects(writesWith([[mail], [own, ...changed]]).write(add), alarm)
    await rejects(writesWith([[mail], []], refusal).write(add), alarm)
    await rejects(writesWith([[mail], [own], outage]).write(add), alarm)
  })

  it('raises none for its own records, or for an outage', async () => {
    equal(await writesWith([[sibling], [own]]).write(add), 'it also removed example.org A 192.0.2.2')
    await rejects(writesWith([[], [], outage]).write(add), outage)
  })
})
