// Ranges of addresses as people write them, and the text that is none.
import { deepEqual, equal } from 'node:assert/strict'
import * as fc from 'fast-check'
import { addressNumber, addressRange, addressText, contains, overlaps, plainNetwork } from '../../../node/objects/address-ranges.ts'

const text = (range: string): string | undefined => {
  const found = addressRange(range)
  return found === undefined ? undefined : `${addressText(found.first)}-${addressText(found.last)}`
}

describe('objects / address ranges', () => {
  it('reads networks, spans and single addresses', () => {
    deepEqual(['10.9.8.7/24', '10.0.0.10-10.0.1.2', '10.0.0.7', '0.0.0.0/0'].map(text), ['10.9.8.0-10.9.8.255', '10.0.0.10-10.0.1.2', '10.0.0.7-10.0.0.7', '0.0.0.0-255.255.255.255'])
  })
  it('reads IPv6, and writes it in one form', async () => {
    deepEqual(['2001:DB8::7/64', 'fd00:0:0:1::a-fd00:0:0:1::ff', '::', '1:0:0:2:0:0:0:3', '0:1:0:1:0:1:0:1'].map(text), [
      '2001:db8::-2001:db8::ffff:ffff:ffff:ffff', 'fd00:0:0:1::a-fd00:0:0:1::ff', '::-::', '1:0:0:2::3-1:0:0:2::3', '0:1:0:1:0:1:0:1-0:1:0:1:0:1:0:1',
    ])
    // Groups of few digits have many zeros, and so many ways to be shortened.
    await fc.assert(fc.property(fc.array(fc.integer({ min: 0, max: 2 }), { minLength: 8, maxLength: 8 }), (groups) => {
      const short = addressText(groups.reduce((value, group) => (value << 16n) + BigInt(group), 0n))
      equal(new URL(`http://[${groups.join(':')}]/`).hostname, `[${short}]`)
      equal(addressNumber(short), addressNumber(groups.join(':')))
    }))
  })
  it('reads IPv6 that ends like IPv4', () => {
    deepEqual(['::ffff:10.0.0.7', '64:ff9b::192.0.2.1', '1:2:3:4:5:6:0.0.0.1', '::1.2.3.256', '1.2.3.4::', '1:2:3:4:5:6:7:1.2.3.4'].map(text), [
      '10.0.0.7-10.0.0.7', '64:ff9b::c000:201-64:ff9b::c000:201', '1:2:3:4:5:6:0:1-1:2:3:4:5:6:0:1', undefined, undefined, undefined,
    ])
  })
  it('writes networks in one form', () => {
    deepEqual(['10.1.2.3/8', '10.0.0.1/032', '2001:DB8::7/64', '64:ff9b::10.0.0.0/104', '::/0', '10.0.0.1', '10.0.0.0/33', '10.0.0.1-10.0.0.2'].map(plainNetwork), [
      '10.0.0.0/8', '10.0.0.1/32', '2001:db8::/64', '64:ff9b::a00:0/104', '::/0', undefined, undefined, undefined,
    ])
  })
  it('refuses what is no range', () => {
    deepEqual(['', 'x', '10.0.0.256', '10.0.0.0/33', '10.0.0.9-10.0.0.8', '10.0.0.1-', '10.0.0.1-2001:db8::1', '2001:db8::/129', '1::2::3', '1:2:3', '1:2:3:4:5:6:7:8::', 'fe80::1%eth0', '10.0.0.1-10.0.0.2-10.0.0.3/8'].map(text).filter((found) => found !== undefined), [])
  })
  it('every number is the address that it is the number of', async () => {
    await fc.assert(fc.property(fc.integer({ min: 0, max: 2 ** 32 - 1 }),
      (value) =>
        equal(addressNumber(addressText(0xffff_0000_0000n + BigInt(value))), 0xffff_0000_0000n + BigInt(value))))
  })
  it('knows what lies in a range and what two share', () => {
    const a = { first: 10n, last: 20n }
    deepEqual([9n, 10n, 20n, 21n].map((address) => contains([a], address)), [false, true, true, false])
    deepEqual([[0n, 9n], [0n, 10n], [12n, 13n], [20n, 30n], [21n, 30n]].map(([first = 0n, last = 0n]) => overlaps(a, { first, last })), [false, true, true, true, false])
  })
})
