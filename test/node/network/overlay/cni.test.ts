// What the CNI plug-ins are told about the addresses of Pods.
import { deepEqual } from 'node:assert/strict'
import { cniConfiguration } from '../../../../node/network/overlay/cni.ts'

describe('network / overlay / CNI', () => {
  it('the CNI configuration gives Pods addresses of this machine', () => {
    const [plugin] = (
      JSON.parse(cniConfiguration(['10.244.1.0/24', 'fd00:10:244:1::/64'], 1450, '/x')) as {
        plugins: { ipam: { ranges: unknown; routes: unknown } }[]
      }
    ).plugins
    deepEqual(plugin?.ipam.ranges, [[{ subnet: '10.244.1.0/24' }], [{ subnet: 'fd00:10:244:1::/64' }]])
    deepEqual(plugin?.ipam.routes, [{ dst: '0.0.0.0/0' }, { dst: '::/0' }])
  })
})
