// What a machine does with what others say, where they do not keep to the rules; and the addresses, attempts and sites
// that it works with. How paths are found is tested in the simulator (test/sim/paths).
import { deepEqual, equal } from 'node:assert/strict'
import { seededRandom } from '../../../protocol/base/random.ts'
import { addressOf, freeAddress, idOf, idOfLink, linkAddressOf } from '../../../protocol/paths/addresses.ts'
import { relayedAttempts, silentAttempts } from '../../../protocol/paths/attempts.ts'
import type { PathMessage } from '../../../protocol/paths/messages.ts'
import { Paths } from '../../../protocol/paths/paths.ts'
import { chooseZone, siteOf } from '../../../protocol/paths/sites.ts'
import type { PathKind } from '../../../protocol/paths/types.ts'

const place = { networks: ['192.168.1.2/24'], port: 7447, declared: [], mtu: 1420 }
const [peer, guest, otherGuest, self] = [1, 2, 3, 4]

function machine(mayRelay = true): Paths {
  const paths = new Paths({ self, inside: [], place, kept: new Map() }, seededRandom(1))
  paths.members(
    [peer, guest, otherGuest, self].map((id) => ({
      id,
      key: String(id),
      endpoints: [],
      mayRelay: id === peer || (id === self && mayRelay),
    })),
    0,
  )
  return paths
}

const probe = (from: number, fields: Partial<PathMessage> = {}): PathMessage => ({
  kind: 'probe',
  from,
  to: self,
  isOverTcp: false,
  run: 1,
  sentMs: 1,
  echoMs: 0,
  size: 0,
  relay: 0,
  advertSerial: 1,
  knownSerial: 0,
  advert: undefined,
  reflexive: undefined,
  ...fields,
})
const relayOf = (paths: Paths, id: number) => paths.all().find((path) => path.id === id)?.relay

describe('paths / what others say', () => {
  it('follows the choice of a relay only if that is a full peer', () => {
    const paths = machine()
    paths.receive(guest, probe(guest, { relay: otherGuest }), 1)
    equal(relayOf(paths, guest), 0)
    paths.receive(guest, probe(guest, { relay: peer, sentMs: 2 }), 2)
    equal(relayOf(paths, guest), peer)
    paths.receive(guest, probe(guest, { relay: 0, sentMs: 1 }), 3)
    equal(relayOf(paths, guest), peer, 'an older message changes nothing')
  })

  it('hears a machine itself or through a full peer, and not in what a guest says', () => {
    const paths = machine()
    paths.receive(otherGuest, probe(guest), 1)
    equal(paths.heardMs(guest), undefined)
    paths.receive(peer, probe(guest, { relay: peer }), 2)
    equal(paths.heardMs(guest), 2)
  })

  it('a relay that has become a guest carries nothing any more', () => {
    const paths = machine()
    paths.receive(peer, probe(guest, { relay: peer }), 1)
    paths.members(
      [peer, guest, self].map((id) => ({ id, key: String(id), endpoints: [], mayRelay: false })),
      2,
    )
    paths.tick(2)
    equal(relayOf(paths, guest), 0)
  })

  it('a guest speaks for nobody else, neither to this machine nor through it', () => {
    const paths = machine()
    paths.receive(guest, probe(otherGuest, { relay: peer }), 1)
    paths.receive(guest, probe(otherGuest, { to: peer }), 1)
    paths.receive(99, probe(99), 1)
    deepEqual([paths.ready().send, relayOf(paths, otherGuest)], [[], 0])
  })

  it('only a full peer passes messages on', () => {
    const passed = (paths: Paths) => {
      paths.receive(guest, probe(guest, { to: otherGuest }), 1)
      return paths.ready().send.map(({ link }) => link)
    }
    deepEqual([passed(machine()), passed(machine(false))], [[otherGuest], []])
  })
})

describe('paths / the own place', () => {
  it('is advertised anew as soon as it changes, and only then', () => {
    const paths = machine()
    const answerAt = (nowMs: number) => {
      paths.receive(peer, probe(peer, { sentMs: nowMs }), nowMs)
      return paths.ready().send.find(({ message }) => message.kind === 'answer')?.message
    }
    const first = answerAt(1)
    paths.placed({ ...place }, 2)
    equal(answerAt(2)?.advertSerial, first?.advertSerial)
    const declared = [{ host: 'home.example', port: 7447 }]
    paths.placed({ ...place, declared }, 3)
    deepEqual(answerAt(3)?.advert?.declared, declared)
  })
})

describe('paths / attempts', () => {
  const at = (...hosts: readonly string[]) => hosts.map((host) => ({ host, port: 7447 }))
  const known = { place, inside: ['10.244.0.0/14'], recorded: [], advert: undefined, last: undefined }
  const texts = (attempts: ReturnType<typeof silentAttempts>) =>
    attempts.map(
      ({ target, needsPunch }) => `${target.transport} ${target.host}:${target.port}${needsPunch ? ' punch' : ''}`,
    )

  it('the LAN, then public addresses, then through the NATs', () => {
    const advert = {
      local: at('172.16.0.9', '192.168.1.3'),
      declared: at('box.example.org'),
      reflexive: [{ host: '203.0.113.7', port: 4000 }],
    }
    deepEqual(texts(relayedAttempts({ ...known, advert }, false)), [
      'udp 192.168.1.3:7447',
      'udp box.example.org:7447',
      'udp 203.0.113.7:4000 punch',
      'udp 203.0.113.7:7447',
      'udp 172.16.0.9:7447',
    ])
  })

  it("never its own address, loopback, a link-local one, multicast, or one of the cluster's ranges", () => {
    const recorded = at('192.168.1.2', '127.0.0.1', '169.254.1.1', '224.0.0.1', '0.0.0.0', '10.245.3.4')
    deepEqual(texts(silentAttempts({ ...known, recorded })), ['udp 192.168.1.255:7447'])
  })
})

describe('paths / addresses', () => {
  const range = '10.248.0.0/24'

  it('each machine has one in each half of the range', () => {
    deepEqual([addressOf(range, 5), linkAddressOf(range, 5)], ['10.248.0.5', '10.248.0.133'])
    deepEqual(
      ['10.248.0.5', '10.248.0.0', '10.248.0.133', '10.9.0.5', 'x'].map((address) => idOf(range, address)),
      [5, undefined, undefined, undefined, undefined],
    )
    deepEqual(
      ['10.248.0.133', '10.248.0.5'].map((address) => idOfLink(range, address)),
      [5, undefined],
    )
  })

  it('that of a removed machine is given last, and a full range gives none', () => {
    const all = Array.from({ length: 126 }, (_, at) => addressOf(range, at + 1))
    deepEqual(
      [
        freeAddress(range, ['10.248.0.1', '10.248.0.3']),
        freeAddress(range, all.toSpliced(1, 1)),
        freeAddress(range, all),
      ],
      ['10.248.0.4', '10.248.0.2', undefined],
    )
  })
})

describe('paths / sites', () => {
  const one = (id: number, zone: string, path: PathKind = 'lan', sleeps = false) => ({
    id,
    name: `m${id}`,
    zone,
    sleeps,
    path,
  })

  it('a machine takes the zone of its oldest neighbour, and else founds one', () => {
    equal(chooseZone(one(3, ''), [one(1, 'site-m1', 'punched'), one(2, 'shop')]), 'shop')
    equal(chooseZone(one(3, ''), [one(1, 'site-m1', 'punched')]), 'site-m3')
  })

  it('keeps it while the neighbours are off, and gives it up once they are heard from elsewhere', () => {
    equal(chooseZone(one(3, 'site-m1'), [one(1, 'site-m1', 'none')]), 'site-m1')
    equal(chooseZone(one(3, 'site-m1'), [one(1, 'site-m1', 'relay')]), 'site-m3')
  })

  it('a visiting laptop renames nothing', () => {
    equal(chooseZone(one(3, 'site-m3'), [one(1, 'site-m1', 'lan', true)]), 'site-m3')
    equal(chooseZone(one(1, 'site-m1', 'lan', true), [one(3, 'site-m3')]), 'site-m3')
  })

  it('a long name still makes the value of a label', () =>
    equal(siteOf(`${'a'.repeat(57)}.example.org`), `site-${'a'.repeat(57)}`))
})
