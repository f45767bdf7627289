// Which addresses Pods have, and which are taken.
import { equal } from 'node:assert/strict'
import { addressBefore, gatewayOf } from '../../../../node/network/overlay/ranges.ts'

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
})
