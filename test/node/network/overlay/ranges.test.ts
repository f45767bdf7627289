// Which addresses Pods have, and which are taken.
import { equal } from 'node:assert/strict'
import { addressBefore, freeAddressAfter, gatewayOf } from '../../../../node/network/overlay/ranges.ts'

describe('network / overlay / ranges', () => {
  it('the bridge has the first host address', () => equal(gatewayOf('10.244.7.0/24'), '10.244.7.1'))
  it('an address is preferred by naming the one before it; addresses that no Pod here can have are not', () => {
    equal(addressBefore('10.244.1.2', '10.244.1.0/24'), '10.244.1.1')
    equal(addressBefore('10.244.2.0', '10.244.0.0/16'), '10.244.1.255')
    equal(addressBefore('fd00:10:244:1::10', 'fd00:10:244:1::/64'), 'fd00:10:244:1::f')
    for (const address of ['10.244.1.0', '10.244.1.1', '10.244.1.255', '10.244.2.2', '10.213.0.1', '', 'fd00::1'])
      equal(addressBefore(address, '10.244.1.0/24'), undefined)
    equal(addressBefore('10.244.1.2', ''), undefined)
  })
  it('the next free address is found round the range, and is neither that of the bridge nor the last', () => {
    const after = (last: string, ...taken: number[]): string | undefined =>
      freeAddressAfter(last, '10.244.1.0/29', new Set(taken.map((host) => `10.244.1.${host}`)))
    for (const last of ['', '10.244.1.1', '10.244.1.6', '10.244.2.4']) equal(after(last), '10.244.1.2')
    equal(after('10.244.1.3', 4), '10.244.1.5')
    equal(after('10.244.1.4', 5, 6, 2, 3), '10.244.1.4')
    equal(after('10.244.1.4', 2, 3, 4, 5, 6), undefined)
    equal(freeAddressAfter('fd00::f', 'fd00::/64', new Set(['fd00::10'])), 'fd00::11')
  })
})
