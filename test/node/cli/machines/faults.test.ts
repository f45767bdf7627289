// The words of `shoal machine` as faults, and those that are refused.
import { deepEqual, equal, throws } from 'node:assert/strict'
import { faultOf } from '../../../../node/cli/machines/faults.ts'

describe('cli / machines / faults', () => {
  it('reads each fault', () => {
    deepEqual(faultOf('move', undefined, { to: 'cone' }), { kind: 'move', to: 'cone' })
    deepEqual(faultOf('router', 'restart', {}), { kind: 'router', action: 'restart' })
    deepEqual(faultOf('line', 'down', {}), { kind: 'line', change: { isUp: false } })
    deepEqual(faultOf('line', undefined, { loss: '2', delay: '0' }), {
      kind: 'line',
      change: { lossPercent: 2, delayMs: 0 },
    })
    deepEqual(faultOf('sleep', undefined, {}), { kind: 'sleep' })
    equal(faultOf('kill', undefined, {}), undefined)
  })

  it('refuses what does not go with the action', () => {
    throws(() => faultOf('kill', undefined, { to: 'cone' }), /--to: expected this flag only with move/)
    throws(() => faultOf('move', 'peer-2', {}), /nothing after the name/)
    throws(() => faultOf('router', undefined, {}), /restart or readdress/)
    throws(() => faultOf('line', undefined, {}), /down, up, --mtu/)
    throws(() => faultOf('line', 'off', {}), /down or up/)
    throws(() => faultOf('line', undefined, { mtu: '9000' }), /from 576 to 1500/)
  })
})
