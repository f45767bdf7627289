// The plan of who holds the state: each rule by a case, and that its steps come to an end.
import { deepEqual, equal, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { type Candidate, type HoldersView, planHolders } from '../../../../node/peer/holders/plan.ts'
import { standingOf, type StoredRole } from '../../../../protocol/base/roles.ts'

interface About extends Partial<Omit<Candidate, 'record'>> {
  readonly zone?: string
  readonly sleeps?: boolean
  readonly host?: string
}

function machine(
  name: string,
  role: StoredRole,
  { zone = '', sleeps = false, host = '10.0.0.1', ...seen }: About = {},
): Candidate {
  const record = { peer: name, name, ...standingOf(role), zone, sleeps, addresses: [`/ip4/${host}/tcp/7447`] }
  return { record, presence: 'alive', isWell: true, memoryBytes: 1, ...seen }
}

const holder = (name: string, about?: About): Candidate => machine(name, 'peer', about)
const follower = (name: string, about?: About): Candidate => machine(name, 'follower', about)
const viewOf = (members: readonly Candidate[], more: Partial<HoldersView> = {}): HoldersView => ({
  members,
  busy: new Set(['a']),
  limit: 3,
  isSettled: true,
  isUpgrading: false,
  ...more,
})

/** `+promoted -demoted`. */
function step(members: readonly Candidate[], more?: Partial<HoldersView>): string {
  const { promote, demote } = planHolders(viewOf(members, more)) ?? {}
  return [promote && `+${promote.name}`, demote && `-${demote.name}`].filter((word) => word !== undefined).join(' ')
}

describe('peer / holders / plan', () => {
  const [a, b, c, x] = [holder('a'), holder('b'), holder('c'), follower('x')]
  const lost = holder('c', { presence: 'lost' })

  it('leaves a cluster without followers alone, however many hold the state or are lost', () => {
    equal(step([a, b, lost, holder('d'), holder('e'), machine('g', 'guest')]), '')
    equal(step([a, machine('g', 'guest'), machine('w', 'witness')]), '')
  })

  it('fills a free place at once, and waits for a holder that may be rebooting', () => {
    equal(step([a, b, x], { isSettled: false }), '+x')
    equal(step([a, b, holder('c', { presence: 'away' }), x]), '')
  })

  it('a lost holder and a follower change places in one step, or not at all', () => {
    equal(step([a, b, lost, x]), '+x -c')
    equal(step([a, b, lost, follower('x', { presence: 'away' }), follower('y', { isWell: false })]), '')
  })

  it('a lost voter keeps its place until another votes, and one is added for that only if there is none', () => {
    equal(step([a, b, lost, x], { busy: new Set(['a', 'c']) }), '')
    const busy = new Set(['a', 'b', 'c'])
    equal(step([a, b, lost, x, follower('y')], { busy }), '+x')
    equal(step([a, b, lost, holder('x'), follower('y')], { busy }), '')
    equal(step([a, b, lost, holder('x'), follower('y')], { busy: new Set(['a', 'b', 'x']) }), '-c')
  })

  it('an upgrade has the holders stay as they are, until few are left', () => {
    const upgrade = { isUpgrading: true, limit: 4 }
    equal(step([a, b, lost, holder('d'), x], upgrade), '')
    equal(step([a, b, c, holder('d'), follower('far', { zone: 'far' })], upgrade), '')
    equal(step([a, b, lost, holder('d', { presence: 'away' }), x], upgrade), '+x -c')
  })

  it('keeps holders beyond the limit while they live', () => {
    equal(step([a, b, c, holder('d'), holder('e'), x]), '')
  })

  it('prefers who stays awake, then the emptiest zone, a public address, and memory', () => {
    const [large, open] = [follower('large', { memoryBytes: 9 }), follower('open', { host: '8.8.4.4' })]
    equal(step([a, x, large]), '+large')
    equal(step([a, large, open]), '+open')
    equal(step([holder('a', { host: '8.8.4.4' }), open, follower('far', { zone: 'far' })]), '+far')
    equal(step([a, x, follower('laptop', { zone: 'far', sleeps: true })]), '+x')
  })

  it('spreads over zones and relieves a laptop, but only while all is well and at rest', () => {
    const far = follower('far', { zone: 'far' })
    equal(step([a, b, c, far]), '+far -b')
    equal(step([a, b, holder('c', { sleeps: true }), x]), '+x -c')
    equal(step([a, b, c, far], { isSettled: false }), '')
    equal(step([a, b, holder('c', { presence: 'away' }), far]), '')
    equal(step([a, holder('b', { host: '8.8.4.4' }), c, far], { busy: new Set(['a', 'c']) }), '')
  })

  it('one holder has a public address if any trusted machine has, since machines join at holders', () => {
    const open = follower('open', { host: '8.8.4.4' })
    equal(step([a, open, follower('far', { zone: 'far' })]), '+open')
    equal(step([a, b, c, open]), '+open -b')
  })

  it('comes to rest, never with fewer live holders, and touches no guest and no voter', async () => {
    const any = fc.record({
      role: fc.constantFrom<StoredRole>('peer', 'follower', 'guest'),
      zone: fc.constantFrom('', 'p', 'q', 'r'),
      sleeps: fc.boolean(),
      presence: fc.constantFrom<Candidate['presence']>('alive', 'alive', 'alive', 'away', 'lost'),
      host: fc.constantFrom('10.0.0.1', '8.8.4.4'),
    })
    const live = (members: readonly Candidate[]): number =>
      members.filter(({ record, presence }) => record.role === 'peer' && presence === 'alive').length
    await fc.assert(
      fc.property(fc.array(any, { maxLength: 25, size: 'max' }), fc.integer({ min: 1, max: 8 }), (given, limit) => {
        let members = [a, ...given.map(({ role, ...about }, at) => machine(`m${at}`, role, about))]
        for (let steps = 0; ; steps++) {
          const next = planHolders(viewOf(members, { limit }))
          if (next === undefined) return
          ok(steps < 2 * members.length, 'no end of steps')
          deepEqual(
            [next.promote?.trusted ?? true, next.demote?.role ?? 'peer', next.demote === a.record],
            [true, 'peer', false],
          )
          const changed = members.map((member): Candidate => {
            const { trusted: _trusted, ...record } = member.record
            if (member.record === next.promote) return { ...member, record: { ...record, role: 'peer' } }
            return member.record === next.demote
              ? { ...member, record: { ...record, ...standingOf('follower') } }
              : member
          })
          ok(live(changed) >= live(members))
          members = changed
        }
      }),
      { seed: 45, numRuns: 150 },
    )
  })
})
