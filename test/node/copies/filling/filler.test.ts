// Who fills a volume: which copy it takes, what it says, and that it never touches a volume that Pods may have. Restic
// is a few lines here.
import { deepEqual, equal, match } from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createClient } from '../../../../node/client/client.ts'
import { holderFailed } from '../../../../node/copies/errors.ts'
import { Filler } from '../../../../node/copies/filling/filler.ts'
import type { PersistentVolume } from '../../../../node/objects/generated/core-v1.ts'
import { type Copy, fillingFrom } from '../../../../node/copies/model/copies.ts'
import { fillingOf } from '../../../../node/copies/model/replacing/filling.ts'
import { isToBeFilled } from '../../../../node/objects/volumes/replacement.ts'
import { eventually } from '../../../support/eventually.ts'
import { FakeApi, settle } from '../../../support/api/fake-api.ts'
import { makeVolume, onNode } from '../../../support/volumes/volume-fixtures.ts'

const path = '/api/v1/persistentvolumes'
const copy = (round: number, holder: string): Copy => ({
  id: `${holder}`.repeat(8) + round,
  round,
  holder,
  repository: '0123456789abcdef-1',
  at: '2026-01-01T00:00:00Z',
  bytes: 1,
})
const successor = { 'shoal.dev/replaces': 'old' }

describe('copies / filling / filler', () => {
  let api: FakeApi
  let home: string
  let filler: Filler
  let known: PersistentVolume | undefined
  let [away, tried, told]: [Set<string>, string[], string[]] = [new Set(), [], []]
  const stored = (): PersistentVolume => api.get<PersistentVolume>(`${path}/v`) ?? makeVolume('none')
  const content = (): string => readFileSync(join(home, 'v/data'), 'utf8')
  const until = (what: string, holds: () => boolean): Promise<boolean> =>
    eventually(what, () => {
      api.clock.advance(500)
      return holds()
    })

  function consider(copies: readonly Copy[], more: object = {}): void {
    const annotations = { 'pv.kubernetes.io/provisioned-by': 'shoal.dev/local-path', ...fillingFrom(copies), ...more }
    known = api.put(path, makeVolume('v', { nodeAffinity: onNode('here') }, { annotations }))
    filler.consider(known)
  }

  beforeEach(() => {
    ;[api, home, away, tried, told] = [new FakeApi(), mkdtempSync(join(tmpdir(), 'shoal-filler-')), new Set(), [], []]
    const open = async (_volume: string, { holder }: { readonly holder: string }) => ({
      restic: {
        folderName: async () => 'old',
        run: async () => '',
        restore: async (id: string, target: string) => {
          tried.push(holder)
          writeFileSync(join(target, 'old/data'), id)
          if (away.has(holder)) throw holderFailed.make({ reason: `${holder} is gone` })
        },
      },
    })
    filler = new Filler({
      self: 'here',
      client: createClient(api),
      clock: api.clock,
      logger: silentLogger,
      volumesDirectory: home,
      repositories: { open },
      recorder: { event: (_about, _type, _reason, message) => void told.push(message) },
      folders: {
        make: (folder) => mkdir(folder),
        remove: (folder) => rm(folder, { recursive: true, force: true }),
        workshop: (name) => join(home, `.new-${name}`),
      },
      volumes: { get: () => known, list: () => [] },
    })
  })
  afterEach(async () => {
    await filler.stop()
    rmSync(home, { recursive: true })
  })

  it('tries all holders of an instant several times before an older one, and leaves the last word to the controller', async () => {
    away = new Set(['a', 'b'])
    consider([copy(2, 'a'), copy(2, 'b'), copy(1, 'c')], successor)
    await until('the answer', () => fillingOf(stored())?.state === 'filled')
    deepEqual([tried.join(''), content(), isToBeFilled(stored())], ['abababc', copy(1, 'c').id, true])
  })

  it('says why no copy can be read, and leaves no folder', async () => {
    away = new Set(['a'])
    consider([copy(1, 'a')], successor)
    await until('the answer', () => fillingOf(stored())?.state === 'failed')
    deepEqual(
      [fillingOf(stored()), existsSync(join(home, 'v'))],
      [{ state: 'failed', message: 'from a: a is gone' }, false],
    )
  })

  it('a volume for which no controller waits is tried until it is filled, and is open then', async () => {
    away = new Set(['a'])
    consider([copy(1, 'a')])
    await until('the event', () => told.length > 0)
    match(told.join(), /cannot be filled yet: from a: a is gone/)
    away.clear()
    await until('it is open', () => !isToBeFilled(stored()))
    equal(content(), copy(1, 'a').id)
  })

  it('a machine that has kept its disk through a restore keeps its folder', async () => {
    mkdirSync(join(home, 'v'))
    writeFileSync(join(home, 'v/data'), 'newer')
    consider([copy(1, 'a')], { 'shoal.dev/fill-if-missing': 'true' })
    await until('it is open', () => !isToBeFilled(stored()))
    equal(content(), 'newer')
  })

  it('a machine whose copy of the state is behind leaves alone what Pods have written since', async () => {
    mkdirSync(join(home, 'v'))
    writeFileSync(join(home, 'v/data'), 'newer')
    consider([copy(1, 'a')], { 'shoal.dev/copied-at': '2026-01-01T00:00:01Z' })
    const { 'shoal.dev/copied-at': _, ...annotations } = stored().metadata.annotations ?? {}
    known = { ...stored(), metadata: { ...stored().metadata, annotations } }
    filler.consider(known)
    api.clock.advance(500)
    await settle()
    await filler.stop()
    deepEqual([tried, content()], [[], 'newer'])
  })
})
