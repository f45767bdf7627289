// Addresses and networks that programs read in different ways are refused; others get a warning unless they are
// canonical.
import { deepEqual, match } from 'node:assert/strict'
import {
  canonicalCidrErrors,
  canonicalIpErrors,
  cidrErrors,
  cidrWarnings,
  ipErrors,
  ipWarnings,
} from '../../../node/resources/address-checks.ts'

describe('resources / address checks', () => {
  it('take plain addresses and networks without a word', () => {
    for (const text of ['10.0.0.1', '0.0.0.0', '100.200.0.10', '2001:db8::1', '::'])
      deepEqual([...canonicalIpErrors(text), ...ipWarnings('f', text)], [], text)
    for (const text of ['10.0.0.0/8', '0.0.0.0/0', '2001:db8::/64', '::/0'])
      deepEqual([...canonicalCidrErrors(text), ...cidrWarnings('f', text)], [], text)
  })

  it('refuse what is ambiguous', () => {
    deepEqual(ipErrors('010.0.0.1'), ['must not have leading 0s'])
    deepEqual(ipErrors('::ffff:10.0.0.1'), ['must not be an IPv4-mapped IPv6 address'])
    deepEqual(cidrErrors('10.0.0.0/08'), ['must not have leading 0s in IP or prefix length'])
    deepEqual(cidrErrors('::ffff:10.0.0.0/104'), ['must not have an IPv4-mapped IPv6 address'])
    deepEqual(cidrErrors('10.0.0.1/8'), ['must not have bits set beyond the prefix length'])
    for (const text of ['', '10.0.0', '10.0.0.256', 'fe80::1%eth0', ' 10.0.0.1'])
      match(ipErrors(text).join(), /^must be a valid IP address/)
    for (const text of ['', '10.0.0.0', '10.0.0.0/33', '::/129'])
      match(cidrErrors(text).join(), /^must be a valid CIDR value/)
  })

  it('take long forms of IPv6 in older fields only, with a warning', () => {
    deepEqual(ipErrors('2001:0DB8::1'), [])
    deepEqual(ipWarnings('f', '2001:0DB8::1'), [
      'f: IPv6 address "2001:0DB8::1" should be in RFC 5952 canonical format ("2001:db8::1")',
    ])
    deepEqual(canonicalIpErrors('2001:0DB8::1'), ['must be in canonical form ("2001:db8::1")'])
    deepEqual(canonicalCidrErrors('2001:db8:0::/64'), ['must be in canonical form ("2001:db8::/64")'])
  })
})
