// The doctor's sentences, from sights: one cause each, and who sees whom.
import { strict as assert } from 'node:assert'
import { diagnose } from '../../../../node/peer/recovery/diagnosis.ts'
import type { Looked, Sight } from '../../../../node/peer/recovery/sight.ts'

const sight = (peer: string, more: Partial<Sight> = {}): Sight => ({
  peer, name: peer, version: 'v1', messageVersion: 1, lineage: { incarnation: 1, left: [] }, wallMs: 1_000_000, role: 'voter', lastTerm: 3, lastIndex: 100, commit: 90,
  applied: 90, newestMs: 0, opensKeys: true, mayVote: true, quorum: true, leader: 'ant', voters: ['ant', 'bee', 'cat'], misses: [], refused: undefined, ...more,
})
const looked = (name: string, more: Partial<Looked> = {}): Looked => ({
  record: { peer: name, name, role: 'peer', addresses: ['/ip4/192.0.2.7/tcp/7447'], zone: '' }, sight: sight(name), why: '', atMs: 1_000_010, tookMs: 20, ...more,
})
const lost = (name: string, why: string, more: Partial<Looked> = {}): Looked => looked(name, { sight: undefined, why, ...more })
const said = (own: Sight, ...others: Looked[]): readonly string[] => diagnose(own, others, { certificateMs: 2_000_000 }).findings.map(({ level, text }) => `${level}: ${text}`)

describe('peer / diagnosis', () => {
  it('finds nothing where nothing is', () => {
    const { findings, views } = diagnose(sight('ant'), [looked('bee'), looked('cat')], { certificateMs: 2_000_000 })
    assert.deepEqual(findings, [])
    assert.deepEqual(views[0], { name: 'ant', answers: true, sees: ['bee', 'cat'], misses: [] })
  })

  it('tells a closed port, a silent machine, a missing route, another key and lost large packets apart', () => {
    const cause = (why: string, more: Partial<Looked> = {}): string => said(sight('ant'), lost('bee', why, more), looked('cat'))[0] ?? ''
    assert.match(cause('connect ECONNREFUSED 192.0.2.7:7447'), /broken: nothing listens at bee \(192\.0\.2\.7, TCP port 7447\)/)
    assert.match(cause('The operation timed out'), /no answer from bee .* firewall/)
    assert.match(cause('connect EHOSTUNREACH 192.0.2.7:7447'), /no route to bee/)
    assert.match(cause('Payload identity key 12D.. does not match expected remote peer'), /another key answers in place of bee/)
    assert.match(cause('no answer in time', { small: true }), /bee answers short messages and no long ones .* MTU/)
    assert.match(cause('something new'), /something new/)
  })

  it('blames a silent node alone only if another one misses it too', () => {
    const subjects = (cat: Looked): readonly string[] | undefined =>
      diagnose(sight('ant'), [lost('bee', 'no answer in time'), cat], { certificateMs: 2_000_000 })
        .findings[0]?.subjects.map(({ name }) => name)
    assert.deepEqual(subjects(looked('cat', { sight: sight('cat', { misses: ['bee'] }) })), ['bee'])
    assert.deepEqual(subjects(looked('cat')), ['bee', 'ant'])
    assert.deepEqual(subjects(lost('cat', 'no answer in time')), ['bee', 'ant'])
  })

  it('blames no healthy node for the silence of an unhealthy one, and quotes no muxer', () => {
    const why = 'The connection muxer is "closed" and not "open"'
    const bees = [lost('bee', why, { isUnhealthy: true }), lost('bee', why, { isUnhealthy: true, small: true })]
    for (const bee of bees) {
      const { findings } = diagnose(sight('ant'), [bee, looked('cat')], { certificateMs: 2_000_000 })
      assert.deepEqual(findings.flatMap(({ subjects }) => subjects.map(({ name }) => name)), ['bee'])
      assert.doesNotMatch(findings[0]?.text ?? '', /muxer|\bant\b/)
    }
  })

  it('names both ends of a path that loses large packets, and itself alone if all its paths do', () => {
    const narrow = (name: string): Looked => lost(name, 'no answer in time', { small: true })
    const named = (...others: Looked[]): readonly string[] =>
      diagnose(sight('ant'), others, { certificateMs: 2_000_000 })
        .findings.map(({ code, subjects }) => `${code} ${subjects.map(({ name }) => name).join()}`)
    assert.deepEqual(named(narrow('bee')), ['path-mtu bee,ant'])
    assert.deepEqual(named(narrow('bee'), looked('cat')), ['path-mtu bee,ant'])
    assert.deepEqual(named(narrow('bee'), narrow('cat')), ['path-mtu ant'])
  })

  it('names clocks, versions, damaged logs, incarnations and certificates', () => {
    assert.match(said(sight('ant'), looked('bee', { sight: sight('bee', { wallMs: 1_030_000 }) }))[0] ?? '', /warning: the clock of bee is 30 s ahead of that of ant/)
    assert.match(said(sight('ant'), looked('bee', { sight: sight('bee', { wallMs: 0 }) }))[0] ?? '', /broken: the clock of bee is 17 minutes behind/)
    assert.match(said(sight('ant'), looked('bee', { sight: sight('bee', { messageVersion: 2 }) }))[0] ?? '', /speaks version 2 .* Upgrade/)
    assert.match(said(sight('ant'), looked('bee', { sight: sight('bee', { version: 'v2' }) }))[0] ?? '', /warning: bee runs v2 and ant v1/)
    assert.match(said(sight('ant'), looked('bee', { sight: sight('bee', { mayVote: false }) }))[0] ?? '', /log of bee was damaged/)
    assert.match(said(sight('ant'), looked('bee', { sight: sight('bee', { lineage: { incarnation: 9, left: [] } }) }))[0] ?? '', /bee is at incarnation 9/)
    assert.match(said(sight('ant', { refused: { incarnation: 9, from: 'bee' } }), looked('bee'))[0] ?? '', /recover --rejoin/)
    assert.match(diagnose(sight('ant'), [], { certificateMs: 5 }).findings[0]?.text ?? '', /certificates of ant expired/)
  })

  it("names each clock that is not at the cluster's time, its own too", () => {
    const own = sight('ant', { wallMs: 1_000_000 + 100 * 86_400_000 })
    const { findings } = diagnose(own, [looked('bee'), looked('cat', { sight: sight('cat', { wallMs: 1_000_000 - 3 * 3_600_000 }) })], { certificateMs: 2_000_000 }, 1_000_000)
    assert.deepEqual(findings.map(({ text }) => text.split(':')[0]), [
      "the clock of ant is 100 days ahead of the cluster's time", "the clock of cat is 3 hours behind the cluster's time",
    ])
  })

  it('on a guest, counts the voters as full peers know them', () => {
    const guest = sight('gnu', { role: 'guest', quorum: false, voters: [] })
    assert.deepEqual(said(sight('gnu', { role: 'guest', voters: [] }), looked('ant'), looked('bee')), [])
    assert.match(said(guest, looked('ant'), lost('bee', 'ECONNREFUSED'), lost('cat', 'ECONNREFUSED')).join('\n'), /no quorum: 1 of 3 voters answer and 2 are needed; missing bee, cat/)
    assert.match(said(guest, lost('ant', 'ECONNREFUSED'), looked('hen', { sight: sight('hen', { role: 'guest' }) })).join('\n'), /no node that holds the state answers gnu/)
  })

  it('counts voters when there is no majority, and finds the way between two others that is broken', () => {
    assert.match(said(sight('ant', { quorum: false }), lost('bee', 'ECONNREFUSED'), lost('cat', 'ECONNREFUSED'))[0] ?? '', /no quorum: 1 of 3 voters answer and 2 are needed; missing bee, cat/)
    assert.match(said(sight('ant', { quorum: false }), looked('bee'), lost('cat', 'ECONNREFUSED')).join('\n'), /election may be under way/)
    const { findings, views } = diagnose(sight('ant'), [looked('bee', { sight: sight('bee', { misses: ['cat'] }) }), looked('cat')], { certificateMs: 2_000_000 })
    assert.match(findings[0]?.text ?? '', /bee does not see cat, which answers here/)
    assert.deepEqual(views[1], { name: 'bee', answers: true, sees: ['ant'], misses: ['cat'] })
  })
})
