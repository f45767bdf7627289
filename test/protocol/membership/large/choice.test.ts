// Which holders machines prefer: evenly, near ones first, and the same ones when another holder goes.
import { strict as assert } from 'node:assert'
import { type Placed, rankHolders } from '../../../../protocol/membership/large/choice.ts'

function cluster(machines: number, holders: number, zoneOf: (index: number) => string = () => ''): readonly Placed[] {
  return Array.from({ length: machines }, (_, index) => ({
    peer: `m${index}`,
    role: index < holders ? 'peer' : 'guest',
    zone: zoneOf(index),
  }))
}

const firstChoices = (members: readonly Placed[]): readonly (string | undefined)[] =>
  members.filter(({ role }) => role === 'guest').map(({ peer }) => rankHolders(peer, members)[0])
const mostOnOne = (members: readonly Placed[]): number =>
  Math.max(
    ...Map.groupBy(firstChoices(members), (holder) => holder)
      .values()
      .map(({ length }) => length),
  )

describe('protocol / membership / choice of holders', () => {
  it('spreads machines evenly, and moves only those of a holder that goes', () => {
    const members = cluster(410, 10)
    assert.ok(mostOnOne(members) <= 60)
    const [before, after] = [firstChoices(members), firstChoices(members.slice(1))]
    assert.ok(before.every((holder, index) => (holder === after[index]) === (holder !== 'm0')))
  })

  it('prefers the own zone, unless its holders would have to serve most of the cluster', () => {
    const even = cluster(100, 10, (index) => String(index % 2))
    assert.ok(firstChoices(even).every((holder, index) => Number(holder?.slice(1)) % 2 === index % 2))
    assert.ok(mostOnOne(cluster(410, 10, (index) => (index > 0 && index < 10 ? 'small' : 'large'))) <= 60)
  })
})
