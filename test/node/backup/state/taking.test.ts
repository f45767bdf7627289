// A backup of a peer's own copy: one revision whatever is written meanwhile, with Secrets as the file's reader can use
// them.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { badPassphrase } from '../../../../node/backup/errors.ts'
import { readBackup } from '../../../../node/backup/file/reader.ts'
import type { Backup } from '../../../../node/backup/file/types.ts'
import { cloneOfAnnotation } from '../../../../node/backup/model/clones.ts'
import { backupPace, backupPortion } from '../../../../node/backup/state/limits.ts'
import { holdKey } from '../../../../node/backup/state/transient.ts'
import { isolatedLabel } from '../../../../node/objects/services/isolated.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { type Sealed, takeBackup, type TakingParts } from '../../../../node/backup/state/taking.ts'
import { keysElsewhere } from '../../../../node/backup/errors.ts'
import { concealing } from '../../../../node/peer/keys/secrets-at-rest.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'
import { makeSnapshot } from '../../../support/copies/fixtures.ts'
import { putJson } from '../../../../node/peer/records.ts'
import { lowMemoryKeysLevel } from '../../../../protocol/base/levels.ts'
import { featureLevelKey } from '../../../../protocol/state/rows.ts'

const passphrase = 'four words that nobody says'
const dataKey = Buffer.alloc(32, 7)
const put = (key: string, text: string) => ({
  conditions: [],
  writes: [
    { kind: 'put' as const, key, value: Buffer.from(JSON.stringify({ metadata: {}, text })), terminating: false },
  ],
})

describe('backup / state / taking', () => {
  const make = (isVoter = true) => {
    const single = new SingleAgreed(systemClock())
    const keys = {
      dataKeys: () => ({ key: dataKey, earlier: undefined, generation: 0 }),
      authority: () => (isVoter ? { certificate: 'C', privateKey: 'K' } : undefined),
      signers: () => ['p1'],
      tokenVerifiers: () => [{ keyId: 'id', publicKey: 'PUB' }],
      tokenPrivateKey: () => 'PRIV',
    }
    const peer = {
      identity: { file: { cluster: 'c-1' } },
      keys,
      agreed: single,
      peers: () => [
        { peer: 'p1', name: 'alpha' },
        { peer: 'p2', name: 'beta' },
      ],
    }
    return {
      single,
      agreed: concealing(single, () => dataKey),
      parts: { store: single.store, clock: systemClock(), peer } as unknown as TakingParts,
    }
  }
  const take = async (parts: TakingParts, sealed?: Sealed): Promise<Backup> =>
    readBackup(Readable.from((await takeBackup(parts, sealed)).content), sealed?.passphrase)

  it("does not count a project's empty claim `machine` as a volume", async () => {
    const volume = (claim: string, bytes: number) => ({ claim, copy: { ...makeSnapshot(1), repository: 'r', bytes } })
    const volumes = [volume('shop/data', 0), volume('shop/machine', 0), volume('mine/machine', 50_000)]
    const { head } = await takeBackup(make().parts, { passphrase, withKeys: false, volumes })
    deepEqual(head.volumes, { saved: 2, lacking: 0 })
  })

  for (const [title, level, volumes, version, cost] of [
    ['a backup with volumes so that a small node can open it', lowMemoryKeysLevel, [], 3, 14],
    ['as 0.2.0 does during an upgrade', lowMemoryKeysLevel - 1, [], 2, 17],
    ['as 0.2.0 does without volumes', lowMemoryKeysLevel, undefined, 1, 17],
  ] as const) {
    it(`seals ${title}`, async () => {
      const { single, parts } = make()
      await single.commit({ conditions: [], writes: [putJson(featureLevelKey, level)] })
      const { content } = await takeBackup(parts, { passphrase, withKeys: false, volumes })
      const file = await buffer(Readable.from(content))
      const { head } = await readBackup(Readable.from([file]), passphrase)
      deepEqual([file.toString().split('\n')[0], head.seal?.cost], [`shoal-backup ${version}`, cost])
    })
  }

  it('shows one revision, while others write, and without a majority', async () => {
    const { single, agreed, parts } = make()
    for (let at = 0; at < 2_500; at++)
      await agreed.commit(put(`/registry/core/configmaps/default/o-${at}`, 'before'), 1_000)
    await single.commit({
      conditions: [],
      writes: [{ kind: 'put', key: '/shoal/inner', value: Buffer.from('{}'), terminating: false }],
    })
    const taking = takeBackup(parts)
    for (let at = 0; at < 2_600; at++)
      await agreed.commit(put(`/registry/core/configmaps/default/o-${at}`, 'after'), 1_000)
    single.hasMajority = false
    const { head, entries } = await readBackup(Readable.from((await taking).content), undefined)
    deepEqual([head.cluster, head.revision, head.objects, entries.length], ['c-1', 2_500, 2_500, 2_500])
    deepEqual(new Set(entries.map(({ object }) => object?.['text'])), new Set(['before']))
    equal((await take(parts)).entries.length, 2_600)
  })

  const fill = async (single: SingleAgreed, namespace: string, count: number) => {
    for (let at = 0; at < count; at++) await single.commit(put(`/registry/core/configmaps/${namespace}/o-${at}`, ''))
  }
  const keysIn = async (parts: TakingParts) => (await take(parts)).entries.map(({ key }) => key)

  it('leaves out a clone that fills several pages, and has what follows it', async () => {
    const { single, parts } = make()
    const metadata = { labels: { [isolatedLabel]: '' }, annotations: { [cloneOfAnnotation]: 'shop' } }
    await single.commit({ conditions: [], writes: [putJson('/registry/core/namespaces/copy', { metadata })] })
    await fill(single, 'copy', 3 * backupPortion)
    await fill(single, 'shop', 1)
    deepEqual(await keysIn(parts), ['/registry/core/configmaps/shop/o-0'])
  })

  it('leaves out the quota that keeps a project stopped, and no other object of its name', async () => {
    const { single, parts } = make()
    const namesake = holdKey('shop').replace('resourcequotas', 'configmaps')
    for (const key of [holdKey('shop'), namesake]) await single.commit(put(key, ''))
    deepEqual(await keysIn(parts), [namesake])
  })

  it('never goes through all objects without a rest', async () => {
    const { single, parts } = make()
    await fill(single, 'shop', 8 * backupPortion)
    const seen = new Set<string>()
    let mostSeen = 0
    const rangeAt = single.store.rangeAt.bind(single.store)
    single.store.rangeAt = (...args) => {
      const page = rangeAt(...args)
      const items = page.items.map((row) => ({
        ...row,
        get key() {
          mostSeen = Math.max(mostSeen, seen.add(row.key).size)
          return row.key
        },
      }))
      return { ...page, items }
    }
    // Each reading of this clock ends a slice.
    let nowMs = 0
    const after = (ms: number, run: () => void) => {
      seen.clear()
      nowMs += ms
      return systemClock().after(0, run)
    }
    const clock = { wallMs: () => 0, bootMs: () => (nowMs += backupPace.workMs), after }
    const { head } = await takeBackup({ ...parts, clock })
    equal(head.objects, 8 * backupPortion)
    ok(mostSeen <= backupPortion, `${mostSeen} objects between two rests`)
  })

  it('Secrets are plain in a sealed file alone', async () => {
    const { agreed, parts } = make()
    await agreed.commit(put('/registry/core/secrets/default/door', 'sesame'), 1_000)
    const [stored] = (await take(parts)).entries
    deepEqual([stored?.object, Buffer.from(stored?.encrypted ?? 'sesame').includes('sesame')], [undefined, false])
    const {
      entries: [open],
      keys,
    } = await take(parts, { passphrase, withKeys: false })
    deepEqual([open?.object?.['text'], keys], ['sesame', undefined])
  })

  it('has the keys if they are asked for, where they open', async () => {
    const { keys } = await take(make().parts, { passphrase, withKeys: true })
    deepEqual(keys, {
      authority: { certificate: 'C', privateKey: 'K' },
      token: { keyId: 'id', publicKey: 'PUB', privateKey: 'PRIV' },
      data: [dataKey.toString('base64')],
    })
    await rejects(
      takeBackup(make(false).parts, { passphrase, withKeys: true }),
      (error) => keysElsewhere.is(error) && error.message.endsWith('these nodes can: alpha'),
    )
    await rejects(takeBackup(make().parts, { passphrase: 'short', withKeys: false }), badPassphrase.is)
  })
})
