// Folders of deleted volumes stay as long as undo reaches and the disk has room, and the Node says which.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../../node/base/logger.ts'
import { createClient } from '../../../../../node/client/client.ts'
import { purgeOn } from '../../../../../node/control/volumes/purging.ts'
import { FolderKeeper } from '../../../../../node/kubelet/volumes/kept/folder-keeper.ts'
import { keptLeastMs, keptMost } from '../../../../../node/kubelet/volumes/kept/limits.ts'
import { beginRemoval, takeBack } from '../../../../../node/kubelet/volumes/kept/notes.ts'
import { isShort, unwanted } from '../../../../../node/kubelet/volumes/kept/plan.ts'
import type { Node, PersistentVolume } from '../../../../../node/objects/generated/core-v1.ts'
import { folderReportOf, keptOn, purgeKeyOf, purgeKeysOf } from '../../../../../node/objects/volumes/deleted.ts'
import { eventually } from '../../../../support/eventually.ts'
import { FakeApi } from '../../../../support/api/fake-api.ts'
import { makeVolume, onNode, reportingNode } from '../../../../support/volumes/volume-fixtures.ts'

const mebibyte = 2 ** 20

const volumeNamed = (name: string, metadata: PersistentVolume['metadata'] = {}): PersistentVolume =>
  makeVolume(
    name,
    { nodeAffinity: onNode('n1'), claimRef: { namespace: 'shop', name: `of-${name}` } },
    {
      ...metadata,
      annotations: { 'pv.kubernetes.io/provisioned-by': 'shoal.dev/local-path', ...metadata.annotations },
    },
  )

const undeleted = (name: string): PersistentVolume =>
  volumeNamed(name, { annotations: { 'shoal.dev/undeleted': 'true' } })

describe('kubelet / volumes / kept / folder keeper', () => {
  let folder: string
  let api: FakeApi
  let keeper: FolderKeeper
  let volumes: Map<string, PersistentVolume>
  let used: string[]
  let nowMs: number
  let journalSinceMs: number | undefined

  const node = (): Node | undefined => api.get<Node>('/api/v1/nodes/n1')
  const listed = (): readonly string[] => keptOn(node()).map(({ volume }) => volume)
  const there = (...names: readonly string[]): readonly boolean[] => names.map((name) => existsSync(join(folder, name)))
  const isGone = (name: string): boolean => !existsSync(join(folder, name))
  const makeKeeper = (): FolderKeeper =>
    new FolderKeeper(
      {
        client: createClient(api),
        logger: silentLogger,
        journalSinceMs: () => journalSinceMs,
        isUsed: (volume) => used.includes(volume),
        clock: { wallMs: () => nowMs, bootMs: () => nowMs, after: (ms, run) => api.clock.after(ms, run) },
        nodes: () => [node()].flatMap((own) => own ?? []),
        volumes: { get: (name) => volumes.get(name), list: () => [...volumes.values()] },
      },
      { nodeName: 'n1', volumesDirectory: folder },
    )
  const fill = (name: string, bytes = 1): void => {
    mkdirSync(join(folder, name), { recursive: true })
    writeFileSync(join(folder, name, 'file'), Buffer.alloc(bytes, 1))
  }
  const deleted = async (name: string, bytes = 1): Promise<void> => {
    fill(name, bytes)
    nowMs += 1000
    equal(await keeper.keep(volumeNamed(name)), true)
  }
  const lookUntil = (what: string, holds: () => boolean): Promise<unknown> =>
    eventually(what, () => {
      keeper.look()
      return holds()
    })

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-kept-'))
    // A disk of its own: how full the machine's is must not matter.
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=10m,nr_inodes=200', 'tmpfs', folder])
    api = new FakeApi()
    api.put('/api/v1/nodes', { metadata: { name: 'n1' } })
    volumes = new Map()
    used = []
    nowMs = 1_800_000_000_000
    journalSinceMs = nowMs
    keeper = makeKeeper()
  })
  afterEach(async () => {
    await keeper.stop()
    execFileSync('umount', [folder])
    rmSync(folder, { recursive: true })
    rmSync(`${folder}-seen`, { recursive: true, force: true })
  })

  it('lists a folder before its volume is let go of, and a later daemon knows it too', async () => {
    await deleted('a')
    deepEqual(keptOn(node()), [{ volume: 'a', claim: 'shop/of-a', deletedMs: nowMs }])
    await keeper.stop()
    keeper = makeKeeper()
    await deleted('b')
    deepEqual(
      [listed(), there('a', 'b')],
      [
        ['a', 'b'],
        [true, true],
      ],
    )
  })

  it('reports a folder that it had and finds no more, but not one that no Pod has used yet', async () => {
    const missing = (): string => String(folderReportOf(node())?.missing ?? [])
    for (const name of ['a', 'new']) volumes.set(name, volumeNamed(name))
    fill('a')
    await lookUntil('the size', () => folderReportOf(node())?.sizes.has('a') === true)
    equal(missing(), '')
    rmSync(join(folder, 'a'), { recursive: true })
    await lookUntil('the loss', () => missing() === 'a')
    fill('a')
    await lookUntil('the return', () => missing() === '')
  })

  it('reads the notes of version 1, and leaves the folder of a damaged one alone', async () => {
    for (const name of ['a', 'torn', '.deleted']) fill(name)
    writeFileSync(
      join(folder, '.deleted/a.json'),
      `{"version":1,"volume":"a","uid":"u","claim":"shop/data","deletedMs":${nowMs}}`,
    )
    writeFileSync(join(folder, '.deleted/torn.json'), '{"vers')
    await lookUntil('it is listed', () => listed().length > 0)
    deepEqual([listed(), there('torn')], [['a'], [true]])
  })

  it('keeps nothing of snapshots, of claims that go with their Pod, and of volumes that were never used', async () => {
    for (const name of ['snapshot', 'scratch']) fill(name)
    const unkept = [
      makeVolume('snapshot'),
      volumeNamed('scratch', { annotations: { 'shoal.dev/not-kept': 'true' } }),
      volumeNamed('unused'),
    ]
    for (const volume of unkept) equal(await keeper.keep(volume), false, volume.metadata.name)
  })

  it('removes a folder once no journal reaches its deletion, and then says nothing any more', async () => {
    await deleted('a')
    await deleted('b')
    journalSinceMs = nowMs - 1
    nowMs += 2 * keptLeastMs
    await lookUntil('the older one is gone', () => listed().length === 1 && isGone('a'))
    deepEqual(there('a', 'b'), [false, true])
    journalSinceMs = nowMs
    await lookUntil('the report is gone', () => folderReportOf(node()) === undefined && isGone('b'))
  })

  it('does not take a journal that is not open yet for none', async () => {
    const sinceMs = journalSinceMs
    await deleted('a')
    journalSinceMs = undefined
    await deleted('b')
    equal(folderReportOf(node())?.journalSinceMs, sinceMs)
  })

  it('makes room by the oldest folders, and no more than is needed', async () => {
    for (const name of ['a', 'b', 'c']) await deleted(name, 2 * mebibyte)
    equal(await keeper.makeRoom(), false)
    fill('living', 3 * mebibyte)
    equal(await keeper.makeRoom(), true)
    deepEqual(there('a', 'b', 'c', 'living'), [false, true, true, true])
    equal(await keeper.makeRoom(tmpdir()), false, 'that another disk is short')
    equal(await keeper.makeRoom(folder), true)
    deepEqual(there('b', 'c'), [false, true])
    await eventually('the Node says so', () => listed().join() === 'c')
  })

  it('makes room for inodes', async () => {
    await deleted('a')
    for (let i = 0; i < 180; i++) writeFileSync(join(folder, 'a', String(i)), '')
    deepEqual([await keeper.makeRoom(), there('a')], [true, [false]])
  })

  it('keeps nothing on a disk that has no room for a note', async () => {
    fill('a', 10 * mebibyte)
    equal(await keeper.keep(volumeNamed('a')), false)
  })

  it('never removes a folder whose volume is back, or that a Pod has or is about to get', async () => {
    for (const name of ['back', 'used', 'taken']) await deleted(name)
    volumes.set('back', volumeNamed('back', { uid: 'new' }))
    used = ['used']
    equal(await takeBack(folder, undeleted('taken')), undefined)
    for (let i = 0; i < 3; i++) await keeper.makeRoom(folder)
    deepEqual(there('back', 'used', 'taken'), [true, true, true])
    await lookUntil('only one is listed', () => listed().join() === 'used')
  })

  it('keeps the folder of a volume that a restore has brought back under its uid, and not of one of its name on another peer', async () => {
    for (const name of ['restored', 'elsewhere']) await deleted(name)
    volumes.set('restored', volumeNamed('restored'))
    volumes.set('elsewhere', { ...volumeNamed('elsewhere', { uid: 'new' }), spec: { nodeAffinity: onNode('n2') } })
    for (let i = 0; i < 2; i++) await keeper.makeRoom(folder)
    deepEqual(there('restored', 'elsewhere'), [true, false])
  })

  it('gives no Pod a folder whose removal has begun, and a later daemon finishes that', async () => {
    await deleted('a')
    await keeper.stop()
    ok(await beginRemoval(folder, 'a'))
    match((await takeBack(folder, undeleted('a'))) ?? '', /its data was removed/)
    keeper = makeKeeper()
    await lookUntil('it is gone', () => listed().length === 0 && isGone('a'))
    match((await takeBack(folder, undeleted('a'))) ?? '', /shoal volume abandon shop\/of-a --force/)
    deepEqual([there('a'), await takeBack(folder, volumeNamed('a'))], [[false], undefined])
  })

  it('removes what is purged, and takes the wish away', async () => {
    await deleted('a')
    await deleted('b')
    await purgeOn(createClient(api), 'n1', keptOn(node()).slice(0, 1).map(purgeKeyOf))
    deepEqual(listed(), ['b'])
    await lookUntil('the wish is gone', () => purgeKeysOf(node()).length === 0 && isGone('a'))
    deepEqual([there('a', 'b'), listed()], [[false, true], ['b']])
  })

  it('reports the size of a volume, and again when it has grown', async () => {
    const size = (): number => folderReportOf(node())?.sizes.get('a') ?? 0
    fill('a', mebibyte)
    volumes.set('a', volumeNamed('a'))
    await lookUntil('its size', () => size() === mebibyte)
    fill('a', 2 * mebibyte)
    await lookUntil('its new size', () => {
      nowMs += 60_000
      return size() === 2 * mebibyte
    })
  })
})

describe('kubelet / volumes / kept / plan', () => {
  const nowMs = 100 * keptLeastMs
  const kept = [10, 50, 99.5].map((hours) => ({
    volume: `v${hours}`,
    claim: 'shop/data',
    deletedMs: hours * keptLeastMs,
  }))
  const going = (...journals: readonly number[]): readonly string[] => {
    const nodes = journals.map((hours) => reportingNode('full', { journalSinceMs: hours * keptLeastMs }))
    return unwanted({ kept, own: reportingNode('guest', {}), nodes, nowMs }).map(({ volume }) => volume)
  }

  it('goes by the longest journal of any peer, and by none that begins in the future', () => {
    deepEqual([going(60), going(60, 20), going(5, 60), going(60, 2400)], [['v10', 'v50'], ['v10'], [], []])
  })

  it('keeps a folder for an hour where no peer has a journal', () => {
    deepEqual(going(), ['v10', 'v50'])
  })

  it('keeps only the newest of very many', () => {
    const many = Array.from({ length: keptMost + 1 }, (_, i) => ({
      volume: `v${i}`,
      claim: 'shop/data',
      deletedMs: nowMs,
    }))
    deepEqual(unwanted({ kept: many, own: reportingNode('n1', {}), nodes: [], nowMs }), many.slice(0, 1))
  })

  it('does not take a disk that counts no inodes for one without any', () => {
    equal(isShort({ bytes: 100, availableBytes: 50, inodes: 0, freeInodes: 0 }), false)
  })
})
