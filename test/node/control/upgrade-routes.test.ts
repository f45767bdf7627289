// What forbids an upgrade before it begins.
import { deepEqual, throws } from 'node:assert/strict'
import { notUpgradable, otherProcessor, packageTooOld, upgradeRuns } from '../../../node/upgrade/errors.ts'
import type { Machine } from '../../../node/upgrade/machines.ts'
import { wishRecord } from '../../../node/upgrade/records.ts'
import { checkUpgrade, newWish } from '../../../node/control/upgrade-routes.ts'

const build = (id: string, more: object = {}) => ({ id, version: '1.0.0', level: 2, processor: 'x64', ...more })
const machine = (name: string, more: Partial<Machine> = {}): Machine => ({
  peer: name,
  name,
  leads: false,
  votes: true,
  state: 'alive',
  ready: true,
  report: { build: build('old'), holds: '' },
  ...more,
})
const two = [machine('a'), machine('b')]

describe('control / routes', () => {
  it('an upgrade needs machines that can take it', () => {
    deepEqual(checkUpgrade(undefined, two, 2, build('new')), two)
    deepEqual(
      checkUpgrade(
        undefined,
        [machine('a'), machine('b', { report: { build: build('new'), holds: '' } })],
        2,
        build('new'),
      ).map(({ name }) => name),
      ['a'],
    )
    throws(
      () => checkUpgrade(undefined, [machine('a'), machine('b', { report: undefined })], 2, undefined),
      (error: unknown) => notUpgradable.is(error) && error.message.startsWith('b cannot'),
    )
    throws(() => checkUpgrade(undefined, two, 3, build('new')), packageTooOld.is)
    throws(() => checkUpgrade(undefined, two, 2, build('new', { processor: 'arm64' })), otherProcessor.is)
  })

  it('a machine with another processor keeps its version, and gets a package of its own later', () => {
    const mixed = (runs: string) => [
      machine('a', { report: { build: build(runs), holds: '' } }),
      machine('pi', { report: { build: build('old', { processor: 'arm64' }), holds: '' } }),
    ]
    const wanted = { hash: 'ab'.repeat(32), sizeBytes: 3 }
    deepEqual(
      checkUpgrade(undefined, mixed('old'), 2, build('new')).map(({ name }) => name),
      ['a'],
    )
    deepEqual(newWish(build('new'), wanted, mixed('old'), 5).from, { a: 'old' })
    deepEqual(checkUpgrade(undefined, mixed('new'), 2, build('new')), [])
    const own = build('new', { processor: 'arm64' })
    deepEqual(
      checkUpgrade(undefined, mixed('new'), 2, own).map(({ name }) => name),
      ['pi'],
    )
    deepEqual(newWish(own, wanted, mixed('new'), 5).from, { pi: 'old' })
  })

  it('one at a time, and the wish is read as it was written', () => {
    const wish = newWish(
      build('new'),
      { hash: 'ab'.repeat(32), sizeBytes: 3 },
      [machine('a'), machine('b', { state: 'gone' })],
      5,
    )
    deepEqual([wish.from, wish.unready], [{ a: 'old', b: 'old' }, ['b']])
    deepEqual(wishRecord(JSON.parse(JSON.stringify(wish))), wish)
    throws(() => checkUpgrade(wish, two, 2, undefined), upgradeRuns.is)
    throws(() => checkUpgrade({ ...wish, reached: true, turn: 'a' }, two, 2, undefined), upgradeRuns.is)
    deepEqual(checkUpgrade({ ...wish, reached: true }, two, 2, undefined), two)
  })
})
