// The ring of probes: few probe each peer, everybody is probed, and more look where somebody is silent.
import assert from 'node:assert/strict'
import { neighboursMost, ringFrom, suspectNeighbours } from '../../../protocol/membership/limits.ts'
import { Neighbours } from '../../../protocol/membership/neighbours.ts'

const names = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, i) => `p${String(i).padStart(3, '0')}`)
const no = (): boolean => false

/** Who probes each peer. */
function watchers(
  all: readonly string[],
  isSpared: (peer: string) => boolean = no,
  isSuspect: (peer: string) => boolean = no,
): ReadonlyMap<string, readonly string[]> {
  const pairs = all.flatMap((self) =>
    new Neighbours(self)
      .of(new Set(all.filter((peer) => peer !== self)), isSpared, isSuspect, false)
      .map((peer) => ({ self, peer })),
  )
  return new Map(all.map((peer) => [peer, pairs.filter((pair) => pair.peer === peer).map(({ self }) => self)]))
}

describe('protocol / membership / neighbours', () => {
  it('few peers probe everybody, many only some, and each is probed by as many', () => {
    for (const [, by] of watchers(names(ringFrom))) assert.equal(by.length, ringFrom - 1)
    for (const count of [ringFrom + 1, 100])
      for (const [, by] of watchers(names(count))) assert.equal(by.length, neighboursMost)
  })

  it('whoever is watched otherwise leaves its place to the next', () => {
    const all = names(24)
    const spared = new Set(all.slice(3, 8))
    for (const [peer, by] of watchers(all, (one) => spared.has(one)))
      assert.ok(spared.has(peer) ? by.length === 0 : by.length >= neighboursMost, `${peer} by ${by.join()}`)
  })

  it('a suspect is probed by more, and those behind it as well as before', () => {
    const by = watchers(names(100), no, (peer) => peer === 'p050')
    assert.equal(by.get('p050')?.length, suspectNeighbours)
    assert.ok([...by.values()].every((each) => each.length >= neighboursMost))
  })

  it('two that are no guests watch each and tell each guest, however many guests there are', () => {
    for (const [count, full] of [
      [12, 2],
      [60, 5],
      [60, 30],
    ] as const) {
      const all = names(count)
      const isGuest = (peer: string): boolean => all.indexOf(peer) % Math.floor(count / full) !== 0
      const peers = all.map((self) => ({
        self,
        ring: new Neighbours(self, isGuest),
        present: new Set(all.filter((peer) => peer !== self)),
      }))
      for (const peer of all) {
        const watching = peers.filter(
          ({ self, ring, present }) => !isGuest(self) && ring.of(present, no, no, false).includes(peer),
        )
        const telling = peers.filter(({ ring, present }) => ring.guests(present).includes(peer))
        const others = Math.min(2, full - (isGuest(peer) ? 0 : 1))
        assert.ok(watching.length >= others, `${peer} of ${count}: ${watching.length}`)
        assert.deepEqual([telling.length >= 2, telling.some(({ self }) => isGuest(self))], [isGuest(peer), false])
      }
    }
  })

  it('who misses somebody itself asks everybody; who comes and goes changes the ring', () => {
    const neighbours = new Neighbours('p000')
    const present = new Set(names(20).slice(1))
    assert.equal(neighbours.of(present, no, no, true).length, 19)
    assert.deepEqual(neighbours.of(present, no, no, false), ['p001', 'p002'])
    present.delete('p001')
    neighbours.changed()
    assert.deepEqual(neighbours.of(present, no, no, false), ['p002', 'p003'])
  })
})
