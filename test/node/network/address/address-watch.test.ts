// A machine that moves to another network: the daemon ends once that is certain, and not while there is nowhere to be.
import { equal } from 'node:assert/strict'
import { silentLogger } from '../../../../node/base/logger.ts'
import { AddressWatch } from '../../../../node/network/address/address-watch.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('network / address / address watch', () => {
  const clock = new ManualClock()
  let now: { readonly all: readonly string[]; readonly preferred: string | undefined }
  let moves: number
  let watch: AddressWatch
  const looks = (all: readonly string[], preferred = all[0]): number => {
    now = { all, preferred }
    clock.advance(5_000)
    return moves
  }

  beforeEach(async () => {
    moves = 0
    watch = new AddressWatch({ clock, logger: silentLogger, addresses: () => now, moved: () => void moves++ }, '192.0.2.7')
    await watch.start()
  })
  afterEach(() => watch.stop())

  it('ends the daemon when the machine has another address, seen twice', () => {
    equal(looks(['192.0.2.7']), 0)
    equal(looks(['198.51.100.3']), 0)
    equal(looks(['198.51.100.3']), 1)
    equal(looks(['198.51.100.3']), 1)
  })

  it('stays while the address is away for a moment, beside others, or there is no network', () => {
    equal(looks(['198.51.100.3', '192.0.2.7']), 0)
    equal(looks(['198.51.100.3']), 0)
    equal(looks(['192.0.2.7']), 0)
    for (let turn = 0; turn < 3; turn++) {
      now = { all: ['10.244.1.1'], preferred: undefined }
      clock.advance(5_000)
    }
    equal(moves, 0)
    equal(looks(['198.51.100.3']), 1)
  })
})
