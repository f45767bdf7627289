// Reading what a machine says of itself: a member, a free machine, and those that are neither.
import { deepEqual, equal, throws } from 'node:assert/strict'
import { machineOccupied } from '../../../../node/cli/adding/errors.ts'
import { readSurvey } from '../../../../node/cli/adding/survey.ts'

const peer = 'peer={ "name": "a", "role": "guest" }'

describe('cli / adding / survey', () => {
  it('reads a free machine', () => {
    const { like, addresses, isWaiting, membership } = readSurvey(
      'a',
      'like=ubuntu debian\naddresses=127.0.0.1 10.0.0.2 \ndaemon=fresh\n',
    )
    deepEqual(
      [like, addresses, isWaiting, membership],
      [['ubuntu', 'debian'], ['127.0.0.1', '10.0.0.2'], true, undefined],
    )
  })

  it('reads a member, without what could steer a terminal', () => {
    const status = JSON.stringify({
      cluster: 'c\u001b',
      network: { overlay: 'wireguard' },
      peers: [{ name: 'a' }, { name: 'b' }],
    })
    const { membership } = readSurvey('a', `daemon=member\n${peer}\nstatus=${status}\n`)
    deepEqual(membership, { cluster: 'c', name: 'a', isFullPeer: false, hasTunnel: true, names: ['a', 'b'] })
    equal(readSurvey('a', `daemon=member\n${peer}\nstatus=null\n`).membership?.cluster, '')
  })

  it('refuses a peer that is stopped, joining, removed or not understood', () => {
    const answers = [
      `daemon=silent\n${peer}`,
      'daemon=joining',
      `daemon=member\n${peer}\nstatus={"removed":true}`,
      `daemon=member\n${peer}\nstatus={`,
    ]
    for (const answer of answers) throws(() => readSurvey('a', answer), machineOccupied.is)
  })
})
