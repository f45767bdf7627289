// A node whose own LAN drops large packets has a symptom, and no other node has.
import { deepEqual } from 'node:assert/strict'
import { smallMtuCheck } from '../../../node/health/small-mtu.ts'
import type { PathView } from '../../../node/tunnel/types.ts'

const narrow: PathView = { to: 'b', kind: 'lan', mtu: 1_024 }
const wide: PathView = { to: 'c', kind: 'lan', mtu: 1_420 }

describe('health / small MTU', () => {
  it('is a symptom while all paths in the LAN are narrow, and ends with that', () => {
    let paths: readonly PathView[] = [narrow, narrow, { ...wide, kind: 'direct' }]
    const check = smallMtuCheck(() => paths)
    check(1_000)
    deepEqual(check(1_000), [{ cause: 'smallMtu', forMs: 2_000 }])
    paths = [wide, wide]
    deepEqual(check(1_000), [])
  })

  const far: PathView = { ...narrow, kind: 'direct' }
  for (const [name, paths] of Object.entries({
    'one path of two': [narrow, wide],
    'the only path': [narrow],
    'the paths of a server to two nodes behind one line': [far, far],
  })) {
    it(`is no symptom on ${name}`, () => {
      deepEqual(smallMtuCheck(() => paths)(1_000), [])
    })
  }
})
