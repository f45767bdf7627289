// What a pass copies, when a file has settled, and how much room it may take.
import { deepEqual, ok } from 'node:assert/strict'
import {
  allowance,
  type Entry,
  fingerprint,
  isFile,
  isLinked,
  isQuiet,
  looksAlike,
  planPass,
  unsettled,
} from '../../../../../../node/kubelet/volumes/instant/staging/plan.ts'

const file = (more: Partial<Entry>): Entry => ({
  mode: 0o100644,
  uid: 0,
  gid: 0,
  dev: 1,
  ino: 1,
  nlink: 1,
  size: 1,
  blocks: 8,
  mtimeMs: 0,
  ctimeMs: 0,
  ...more,
})

describe('kubelet / volumes / instant / staging / plan', () => {
  it('copies what is new, unsettled, changed or another file, whatever size and mtime say', () => {
    const listing = new Map([
      ['same', file({})],
      ['new', file({ ino: 2 })],
      ['hot', file({ ino: 3 })],
      ['written', file({ ino: 4, ctimeMs: 5 })],
      ['swapped', file({ ino: 6 })],
    ])
    const staged = new Map([
      ['same', fingerprint(file({}))],
      ['hot', unsettled],
      ['written', fingerprint(file({ ino: 4 }))],
      ['swapped', fingerprint(file({ ino: 5 }))],
      ['old', unsettled],
    ])
    const { gone, changed } = planPass(listing, staged)
    deepEqual([gone, changed.map(([path]) => path)], [['old'], ['new', 'hot', 'written', 'swapped']])
  })
  it('copies all names of a file if one of them is new, as after the move of its folder', () => {
    const linked = file({ nlink: 2 })
    const { changed } = planPass(
      new Map([
        ['one', linked],
        ['moved/other', linked],
      ]),
      new Map([['one', fingerprint(linked)]]),
    )
    deepEqual(
      changed.map(([path]) => path),
      ['one', 'moved/other'],
    )
  })
  it('takes a file for quiet that changed well before the listing, or by a clock that was ahead', () => {
    const times = [8_999, 9_500, 10_000, 10_400, 11_000, 9e12]
    deepEqual(
      times.map((ctimeMs) => isQuiet(file({ ctimeMs }), { fromMs: 10_000, toMs: 10_500 })),
      [true, false, false, false, false, true],
    )
  })
  it('leaves 15 % of a disk, and on a fuller one takes a trifle', () => {
    deepEqual(
      [allowance(1_000, 1_000), allowance(200, 1_000), allowance(100, 1_000), allowance(0, 1_000)],
      [850, 50, 1, 0],
    )
  })

  it('tells files, hard links and folders apart', () => {
    const entries = [file({}), file({ nlink: 2 }), file({ mode: 0o040755, nlink: 2 })]
    deepEqual(entries.map(isFile), [true, true, false])
    deepEqual(entries.map(isLinked), [false, true, false])
  })

  it('notices each difference between a copy and its original, except the size of a folder', () => {
    for (const field of ['mode', 'uid', 'gid', 'mtimeMs', 'size'])
      ok(!looksAlike(file({}), file({ [field]: 7 })), field)
    ok(looksAlike(file({}), file({ ino: 7 })))
    ok(looksAlike(file({ mode: 0o040755 }), file({ mode: 0o040755, size: 7 })))
  })
})
