// A restore looks whether the cluster that made the backup still runs. It tries port 443 too, so the test has a
// network of its own.
import { deepEqual } from 'node:assert/strict'
import { onOwnMachine, sources } from '../../../support/network/own-machine.ts'

const script = `
import { once } from 'node:events'
import { createServer } from 'node:net'
import { RestoreReview } from '${sources}/control/restoring/review.ts'
import { putJson } from '${sources}/peer/records.ts'
import { featureLevelKey } from '${sources}/../protocol/state/rows.ts'
import { SingleAgreed } from '${sources}/../test/support/api/single-agreed.ts'
const agreed = new SingleAgreed(clock)
await agreed.commit({ conditions: [], writes: [putJson(featureLevelKey, 11)] })
const node = { metadata: { name: 'a' }, status: { addresses: [{ type: 'InternalIP', address: '127.0.0.1' }] } }
const backup = { head: { cluster: 'original' }, entries: [{ key: '/registry/core/nodes/a', object: node }] }
function outcome(query, cluster = 'new') {
  const review = new RestoreReview({ store: agreed.store, peer: { identity: { file: { cluster } } } }, query)
  return review.selected(backup, []).then(() => 'goes on', ({ message }) => /127.0.0.1:\\d+/.exec(message)?.[0])
}
const careful = { 'unless-alive': true }
const outcomes = { silent: await outcome(careful) }
for (const port of [443, 6443]) {
  await once(createServer((socket) => socket.destroy()).listen(port), 'listening')
  outcomes[port] = await outcome(careful)
}
outcomes.replacing = await outcome({})
outcomes.rehearsing = await outcome({ ...careful, rehearse: true })
outcomes.itself = await outcome(careful, 'original')
answer(outcomes)`

describe('control / restoring / original', () => {
  it('refuses to run beside an original whose API or sites respond, unless it is to replace it or rehearses', () => {
    deepEqual(onOwnMachine(script), {
      silent: 'goes on',
      443: '127.0.0.1:443',
      6443: '127.0.0.1:6443',
      replacing: 'goes on',
      rehearsing: 'goes on',
      itself: 'goes on',
    })
  })
})
