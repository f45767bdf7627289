// Voters over sites and among machines that sleep. The plan is walked until it rests, and compared with a dumb second
// implementation that tries every set of voters.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { required } from '../../../protocol/base/assert.ts'
import { refuseChange } from '../../../protocol/consensus/configuration.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import { planVoters, type Seen } from '../../../protocol/engine/voters.ts'
import type { Configuration } from '../../../protocol/message/entry.ts'

const names = [...'abcdefghi']
const alive: Seen = { state: 'alive', sinceMs: 0, lag: 0 }
const longDead: Seen = { state: 'dead', sinceMs: 0, lag: undefined }

/** One letter for each machine, its site; a capital sleeps. */
function machines(sites: string): PeerRecord[] {
  return [...sites].map((site, at) => {
    const peer = required(names[at], 'a name')
    return {
      peer,
      name: peer,
      role: 'peer',
      addresses: [],
      zone: site.toLowerCase(),
      sleeps: site !== site.toLowerCase(),
    }
  })
}

function withWitnesses(peers: readonly PeerRecord[], witnesses: string): PeerRecord[] {
  return peers.map((record) => (witnesses.includes(record.peer) ? { ...record, role: 'witness' } : record))
}

/** Takes the plan's steps until it rests, whichever voter leads; answers who votes then. */
function rest(peers: readonly PeerRecord[], voters: string, maxVoters = 5, dead = ''): string {
  const seen = new Map(peers.map(({ peer }) => [peer, dead.includes(peer) ? longDead : alive]))
  let configuration: Configuration = { voters: [...voters], learners: [], witnesses: [] }
  const plan = (self: string) => planVoters({ self, configuration, peers, seen, maxVoters, nowMs: 1e6 })
  const living = (): string[] => configuration.voters.filter((peer) => !dead.includes(peer))
  let leader = required(living()[0], 'a leader')
  for (let steps = 0, step = plan(leader); step !== undefined; steps++, step = plan(leader)) {
    assert.ok(steps < 100, 'comes to rest')
    if (step.kind === 'handOver')
      leader = required(
        living().find((peer) => peer !== leader),
        'a successor',
      )
    else {
      assert.equal(refuseChange(configuration, step.configuration), undefined)
      configuration = step.configuration
    }
  }
  for (const voter of living()) assert.equal(plan(voter), undefined, 'another leader changes nothing')
  return configuration.voters.toSorted().join('')
}

function subsets(peers: readonly PeerRecord[]): PeerRecord[][] {
  return Array.from({ length: 2 ** peers.length }, (_, bits) => peers.filter((_peer, at) => (bits >> at) % 2 === 1))
}

function survivesAnySite(voters: readonly PeerRecord[]): boolean {
  return voters.every(({ zone }) => voters.filter((other) => other.zone !== zone).length > voters.length / 2)
}

/** How good a set of voters is; the first number that differs decides, and more is better. */
function merits(voters: readonly PeerRecord[]): number[] {
  const sleepers = voters.filter(({ sleeps }) => sleeps === true).length
  return [Math.min(voters.length, 3), -sleepers, Number(survivesAnySite(voters)), voters.length]
}

function bestMerits(peers: readonly PeerRecord[], maxVoters: number): number[] | undefined {
  const allowed = subsets(peers).filter(({ length }) => length % 2 === 1 && length <= maxVoters)
  const compare = (one: number[], other: number[]): number =>
    one.map((merit, at) => (other[at] ?? 0) - merit).find((difference) => difference !== 0) ?? 0
  return allowed.map(merits).sort(compare)[0]
}

const clusters = (sites: string) =>
  fc
    .array(fc.constantFrom(...sites), { minLength: 1, maxLength: names.length })
    .map((drawn) => machines(drawn.join('')))
const someVoters = (peers: readonly PeerRecord[]) =>
  fc.shuffledSubarray(
    peers.map(({ peer }) => peer),
    { minLength: 1, maxLength: Math.min(7, peers.length) },
  )
const starts = (sites: string) =>
  clusters(sites).chain((peers) =>
    fc.record({ peers: fc.constant(peers), voters: someVoters(peers), maxVoters: fc.constantFrom(1, 3, 5, 7) }),
  )

describe('protocol / engine / voter count', () => {
  it('fewer vote where only that survives the loss of a site', () => {
    assert.equal(rest(machines('xxxyz'), 'a'), 'ade')
    assert.equal(rest(machines('xxxyz'), 'abcde'), 'ade')
    assert.equal(rest(machines('xxxyyz'), 'abc'), 'abdef')
    assert.equal(rest(machines('xxxyy'), 'a'), 'abcde')
    assert.equal(rest(machines('xxxxx'), 'a'), 'abcde')
  })

  it('a site that is gone for long does not change the number, and gets its vote back', () => {
    assert.equal(rest(machines('xxxyz'), 'ade', 5, 'e'), 'abd')
    assert.equal(rest(machines('xxxyz'), 'abd'), 'ade')
  })

  it('machines that sleep only make up three, and give way also if they lead', () => {
    assert.equal(rest(machines('Xxx'), 'a'), 'abc')
    assert.equal(rest(machines('Xxxx'), 'abc'), 'bcd')
    assert.equal(rest(machines('xxxYZ'), 'abcde'), 'abc')
    assert.equal(rest(machines('Xx'), 'a'), 'b')
    assert.equal(rest(machines('XXXXX'), 'a'), 'abc')
  })

  it('one that sleeps stands in for a dead voter of three, and for none of five', () => {
    assert.equal(rest(machines('xxxX'), 'abc', 5, 'c'), 'abd')
    assert.equal(rest(machines('xxxxxX'), 'abcde', 5, 'e'), 'abcde')
    assert.equal(rest(machines('xxxxxX'), 'abf', 5, 'de'), 'abc')
  })

  it('the only voter that holds the state does not give way to a witness', () => {
    assert.equal(rest(withWitnesses(machines('Xx'), 'b'), 'a'), 'a')
    assert.equal(rest(withWitnesses(machines('Xxxx'), 'bcd'), 'a'), 'abc')
  })

  for (const [name, sites] of [
    ['that stay awake', 'wxxxyyz'],
    ['of which some sleep', 'xxxyyzXXYZ'],
  ] as const) {
    it(`from any start, machines ${name} rest at voters as good as the best of all sets`, async () => {
      await fc.assert(
        fc.property(starts(sites), ({ peers, voters, maxVoters }) => {
          const resting = rest(peers, voters.join(''), maxVoters)
          assert.deepEqual(merits(peers.filter(({ peer }) => resting.includes(peer))), bestMerits(peers, maxVoters))
        }),
        { numRuns: 500 },
      )
    })
  }

  it('comes to rest also with witnesses and dead peers', async () => {
    const some = fc.subarray(names).map((drawn) => drawn.join(''))
    await fc.assert(
      fc.property(starts('xxyzXYZ'), some, some, ({ peers, voters, maxVoters }, witnesses, dead) => {
        const leader = required(voters[0], 'a leader')
        rest(withWitnesses(peers, witnesses.replace(leader, '')), voters.join(''), maxVoters, dead.replace(leader, ''))
      }),
      { numRuns: 500 },
    )
  })
})
