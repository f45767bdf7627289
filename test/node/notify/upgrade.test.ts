// Open problems across an upgrade from 0.2.0. That release (84b640849eb6) wrote problems-0.2.0.json: its simulated peers
// ran for five minutes with `manyFaults`, a filling disk and a crashing Deployment, and told their receiver.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { commonJson, merged, readHistory } from '../../../node/notify/model/history.ts'
import { asRecorded, fromDoctor } from '../../../node/notify/model/node-problems.ts'
import { diskProblems, type Problem } from '../../../node/notify/model/problem.ts'
import { required } from '../../../protocol/base/assert.ts'
import { crashOf } from '../../support/notify/fixtures.ts'
import { manyFaults, wrongClock } from './faults.ts'
import { SimulatedPeers } from './simulated-peers.ts'

const file = readFileSync(new URL('problems-0.2.0.json', import.meta.url), 'utf8')
const stored = required(readHistory(JSON.parse(file)), 'the history of 0.2.0')
const uncoded = stored.incidents.map(({ problem }) => problem).filter(({ kind }) => kind === 'Cluster')
const coded = manyFaults.map(fromDoctor)
const keysOf = (problems: readonly Problem[]): readonly string[] => problems.map(({ key }) => key).sort()

describe('notify / upgrade from 0.2.0', () => {
  let peers: SimulatedPeers
  beforeEach(async () => {
    peers = await SimulatedPeers.of('a', 'b', 'c')
    await peers.pass(5)
  })

  async function upgrade(): Promise<void> {
    for (const name of peers.names) await peers.start(name, stored)
    peers.sightings = [{ level: 'broken', problem: crashOf('web', 'It crashes, in other words') }]
    peers.ownProblems.set('b', diskProblems('b', 1, 100))
    // A daemon examines its node a minute after its start.
    await peers.pass(1)
    peers.ownProblems.set('a', coded)
    await peers.pass(30)
  }

  it('open problems get their codes and are not reported again, but their end is', async () => {
    await upgrade()
    deepEqual(peers.titles, [])
    const { incidents } = await peers.history('c')
    equal(incidents.length, stored.incidents.length)
    ok(incidents.every(({ toMs, problem }) => toMs === undefined && problem.code !== undefined))
    peers.ownProblems.delete('a')
    await peers.pass(15)
    deepEqual(peers.statuses, ['resolved'])
    equal(peers.sent[0]?.incidents.length, manyFaults.length)
  })

  it('the same fault on another node is reported', async () => {
    await upgrade()
    peers.ownProblems.set('c', wrongClock('b', 119).map(fromDoctor))
    await peers.pass(5)
    deepEqual(peers.statuses, ['problem'])
  })

  it('a fault that nodes of both versions see is one problem, also after the last one is upgraded', async () => {
    peers.ownProblems.set('a', coded).set('b', uncoded)
    await peers.pass(5)
    peers.ownProblems.set('b', coded)
    await peers.pass(30)
    deepEqual(
      peers.sent.map(({ incidents }) => incidents.length),
      [manyFaults.length],
    )
  })

  it('a reporter of 0.2.0 is told of problems under the keys that it knows', () => {
    deepEqual(keysOf(asRecorded(coded, stored, peers.clock.wallMs())), keysOf(uncoded))
  })

  it('a copy that has lost its codes on a node of 0.2.0 hashes the same, and does not replace them', () => {
    const incidents = stored.incidents.map((one) => ({ ...one, problem: { ...one.problem, code: 'clock-skew' } }))
    const withCodes = { ...stored, incidents }
    equal(commonJson(withCodes), file)
    deepEqual(merged(withCodes, stored, peers.clock.wallMs()), withCodes)
    deepEqual(merged(stored, withCodes, peers.clock.wallMs()), withCodes)
  })
})
