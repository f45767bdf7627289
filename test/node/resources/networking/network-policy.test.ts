// Network policies: the networks that one may name.
import { deepEqual } from 'node:assert/strict'
import { networkPolicies } from '../../../../node/resources/networking/network-policy.ts'

const context = {
  nowMs: 0,
  operation: 'create',
  subresource: '',
  random: { uid: () => 'u', suffix: () => 'x' },
} as const
const wrong = (cidr: string, ...except: readonly string[]): readonly string[] =>
  networkPolicies
    .validate(
      {
        metadata: { name: 'a' },
        spec: { podSelector: {}, policyTypes: ['Ingress'], ingress: [{ from: [{ ipBlock: { cidr, except } }] }] },
      },
      undefined,
      context,
    )
    .map(({ field }) => field.replace('spec.ingress[0].from[0].ipBlock.', ''))

describe('resources / network policy', () => {
  it('exceptions are parts of their network, and of its family', () => {
    deepEqual(wrong('10.0.0.0/8', '10.1.0.0/16', '10.0.0.1/32'), [])
    deepEqual(wrong('10.0.0.0/8', '11.0.0.0/16', '10.0.0.0/8', '10.1.0.1/16', '0.0.0.0/0'), [
      'except[0]',
      'except[1]',
      'except[2]',
      'except[3]',
    ])
    deepEqual(wrong('::/0', '10.0.0.0/8', 'fd00::/8'), ['except[0]'])
    deepEqual(wrong('0.0.0.0/0', 'fd00::/8', '10.0.0.0/8'), ['except[0]'])
  })
})
