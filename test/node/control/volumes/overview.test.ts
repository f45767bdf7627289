// Sizes of volumes and ages of copies, as `status`, `doctor`, metrics and `why` tell them.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { expositionText, type Family } from '../../../../node/base/exposition.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { complaintLines, volumeLines } from '../../../../node/cli/volume-words.ts'
import {
  type OverviewParts,
  readVolumes,
  recordVolumes,
  withVolumes,
} from '../../../../node/control/volumes/overview.ts'
import type { Node, PersistentVolume } from '../../../../node/objects/generated/core-v1.ts'
import { folderReportOf } from '../../../../node/objects/volumes/deleted.ts'
import { whyClaim, whyClaimUnusable } from '../../../../node/why/claim.ts'
import { World } from '../../../../node/why/world.ts'
import { type ShownVolume, shownVolume } from '../../../support/volumes/shown-volumes.ts'
import { makeClaim, makeNode, reportingNode } from '../../../support/volumes/volume-fixtures.ts'

const nowMs = Date.parse('2026-03-01T12:00:00Z')
const volume = (shown: ShownVolume): PersistentVolume => shownVolume(`pvc-${shown.claim}`, shown, nowMs)

const late = volume({
  claim: 'mail',
  copies: [190],
  failures: [{ holder: 'basil', kind: 'full', reason: 'its disk is full', tries: 3 }],
})
const few = [
  volume({ claim: 'cache' }),
  volume({ claim: 'photos', copies: [12] }),
  late,
  volume({ claim: 'old', annotations: { 'shoal.dev/set-aside': 'then' } }),
]
const amber = reportingNode('amber', {
  sizes: new Map([
    ['pvc-photos', 41e9],
    ['pvc-mail', 7e8],
    ['pvc-gone', 2e6],
  ]),
  deleted: [{ volume: 'pvc-gone', claim: 'shop/data', deletedMs: nowMs - 60_000 }],
})

function partsOf(volumes: readonly PersistentVolume[], nodes: readonly Node[] = [amber]): OverviewParts {
  const items = volumes.map((one) => ({
    key: '',
    value: Buffer.from(JSON.stringify(one)),
    revision: 1,
    createRevision: 1,
    terminating: false,
  }))
  return {
    store: { get: () => undefined, range: () => ({ items, revision: 1, remaining: 0 }) },
    access: { nodes: () => nodes },
    clock: { wallMs: () => nowMs },
  }
}

async function statusLines(parts: OverviewParts): Promise<readonly string[]> {
  const status = await readVolumes(parts)
  return status === undefined ? [] : [...volumeLines(status, false), ...complaintLines(status)]
}

describe('control / volumes / overview', () => {
  it('says nothing in a cluster without volumes', async () => {
    deepEqual(await statusLines(partsOf([], [makeNode('amber')])), [])
  })

  it('lists those in trouble first, and complains about them', async () => {
    deepEqual(await statusLines(partsOf(few)), [
      'VOLUME           PEER    SIZE       COPY                 HELD BY        TRIAL RESTORE   SENT/DAY',
      'default/mail     amber   700.0 MB   3h10m old, OVERDUE   basil, coral   none yet        -',
      'default/photos   amber   41.0 GB    12m old              basil, coral   none yet        -',
      'default/cache    amber   -          none                 -              -               -',
      'set aside: 1 volume; `shoal volume list` names them, `shoal volume discard` deletes one',
      'kept for shoal undo: 1 deleted volume (2.0 MB); `shoal volume deleted` names them',
      '',
      'the volume default/mail on amber: its copy is overdue: the newest is 3h10m old, and one is due every 5m; basil got no copy: its disk is full',
    ])
    deepEqual(
      (await withVolumes({ findings: [], views: [] }, partsOf(few))).findings.map(({ level }) => level),
      ['broken'],
    )
  })

  it('stays short with hundreds of volumes', async () => {
    const lines = await statusLines(
      partsOf(Array.from({ length: 400 }, (_, i) => volume({ claim: `data-${i}`, copies: [i % 2 === 0 ? 1 : 600] }))),
    )
    ok(lines.length <= 20, lines.join('\n'))
    match(
      lines.join('\n'),
      /and 390 more volumes, 390 of them with copies[^]*195 more volumes are in trouble, 195 of them overdue/,
    )
  })

  it('believes a peer only about its own volumes, and takes from its report only what is sound', async () => {
    const other = reportingNode('basil', { sizes: new Map([['pvc-cache', 5]]) })
    equal((await readVolumes(partsOf([volume({ claim: 'cache' })], [amber, other])))?.used[0]?.sizeBytes, undefined)
    const reportOf = (text: string): unknown =>
      folderReportOf({ metadata: { annotations: { 'shoal.dev/volume-folders': text } } })
    deepEqual(['{', 'null', '{"version":2}'].map(reportOf), [undefined, undefined, undefined])
    const kept = { volume: 'a', claim: 'shop/data', deletedMs: 5 }
    const text = JSON.stringify({
      version: 1,
      sizes: { a: 7, b: 'x', c: -1 },
      deleted: [kept, { ...kept, claim: 'two\nlines' }, 3],
      journalSinceMs: 4,
    })
    deepEqual(reportOf(text), { sizes: new Map([['a', 7]]), deleted: [kept], journalSinceMs: 4 })
  })

  it('has metrics, among them all that the example of alerts asks for', async () => {
    const readers: (() => Promise<readonly Family[]> | readonly Family[])[] = []
    recordVolumes({ ...noMetrics, lookUp: (read) => void readers.push(read) }, partsOf(few))
    const text = expositionText((await readers[0]?.()) ?? [])
    const valueOf = (name: string, claim: string): string | undefined =>
      new RegExp(`^${name}\\{.*"${claim}".*\\} (.*)$`, 'm').exec(text)?.[1]
    deepEqual(
      ['mail', 'photos', 'cache'].map((claim) => valueOf('shoal_volume_copy_overdue', claim)),
      ['1', '0', undefined],
    )
    deepEqual(
      [valueOf('shoal_volume_copy_age_seconds', 'photos'), Number(valueOf('shoal_volume_size_bytes', 'mail'))],
      ['720', 7e8],
    )
    const asked =
      readFileSync(new URL('../../../../docs/examples/monitoring/volumes.yaml', import.meta.url), 'utf8').match(
        /shoal_\w+/g,
      ) ?? []
    deepEqual(
      asked.map((name) => valueOf(name, 'mail')),
      ['1', '1'],
    )
  })

  it('explains an overdue copy without blaming it for Pods, and names the way back from a machine that is gone', () => {
    const claim = makeClaim({ volumeName: 'pvc-mail' }, { name: 'mail' }, { phase: 'Bound' })
    const worldWith = (node: Node): World => {
      const objects: { readonly [kind: string]: readonly (Node | PersistentVolume)[] } = {
        Node: [node],
        PersistentVolume: [late],
      }
      return new World({ read: ({ kind }) => objects[kind.kind] ?? [], kindOf: () => undefined }, nowMs)
    }
    match(whyClaim(claim, worldWith(amber)).causes[0]?.cause ?? '', /^Its copy is overdue/)
    match(whyClaim(claim, worldWith(amber)).causes[0]?.remedy ?? '', /^Free disk space/)
    deepEqual(whyClaimUnusable(claim, worldWith(amber)).causes, [])
    match(
      whyClaim(claim, worldWith(makeNode('amber', { gone: true }))).causes[0]?.remedy ?? '',
      /copy of 3h10m ago: `shoal volume recover default\/mail`/,
    )
  })
})
