// Where machines stand and which addresses they get, at first and after moves.
import { deepEqual, equal, notEqual, throws } from 'node:assert/strict'
import {
  addressesOf,
  type Networks,
  noNetworks,
  parsePlacements,
  type Placement,
  placeOf,
  withMachine,
  withMove,
  withMoveToNewHome,
  withReaddress,
} from '../../../../node/cli/machines/networks.ts'

const yard = { subnet: 4, homes: [] }
const placed = (...list: readonly (Placement | undefined)[]): Networks => list.reduce(withMachine, noNetworks)
const addresses = (networks: Networks): readonly string[] =>
  networks.places.map((_, at) => {
    const machine = addressesOf(yard, networks, at + 1)
    return `${machine.own} ${machine.public}`
  })

describe('cli / machines / networks', () => {
  it('refuses a list with an unknown word, without a public machine first, or with same after a public one', () => {
    deepEqual(parsePlacements('public,no-udp,same'), ['public', 'no-udp', 'same'])
    throws(() => parsePlacements('public,,cone'), /a list of public, cone/)
    throws(() => parsePlacements('cone,public'), /public first/)
    throws(() => parsePlacements('public,same'), /same only after a machine in a home/)
  })

  it('places machines as listed, and further ones in the emptiest home', () => {
    deepEqual(addresses(placed('public', 'cone', 'same', 'symmetric', 'public', undefined, undefined)), [
      '198.51.100.1 198.51.100.1',
      '192.168.1.2 203.0.113.1',
      '192.168.1.3 203.0.113.1',
      '192.168.1.2 203.0.113.2',
      '198.51.100.5 198.51.100.5',
      '192.168.1.3 203.0.113.2',
      '192.168.1.4 203.0.113.1',
    ])
  })

  it('has the flat yard without homes', () => {
    const own = '10.213.4.2'
    deepEqual(addressesOf({ subnet: 4 }, placed(undefined, undefined), 2), {
      own,
      public: own,
      fromYard: own,
      gateway: '10.213.4.254',
    })
  })

  it('gives each move an address that is free and not the last one, however many there are', () => {
    let networks = withMove(placed('public', 'public'), 1, undefined)
    for (let move = 0; move < 250; move++) {
      const before = placeOf(networks, 2).host
      networks = withMove(networks, 2, undefined)
      for (const other of [before, placeOf(networks, 1).host]) notEqual(placeOf(networks, 2).host, other)
      equal(Math.floor(placeOf(networks, 2).host / 100), 1)
    }
  })

  it('a new home has another router and the same LAN; there are only so many', () => {
    let networks = withMoveToNewHome(placed('public', 'cone'), 2, 'symmetric')
    equal(addresses(networks)[1], '192.168.1.2 203.0.113.2')
    equal(addresses(withReaddress(networks, 2))[1], '192.168.1.2 203.0.113.100')
    throws(() => {
      for (;;) networks = withMoveToNewHome(networks, 2, 'cone')
    }, /at most 64 homes/)
  })
})
