// Volumes behind claims on real folders: made once, kept, refused with a reason.
import { equal, rejects } from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { copyWithData } from '../../../../node/copies/api.ts'
import { TokenKeeper } from '../../../../node/kubelet/volumes/tokens.ts'
import { Volumes } from '../../../../node/kubelet/volumes/volumes.ts'
import { specOf } from '../../../../node/kubelet/view.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../../../node/objects/generated/core-v1.ts'
import { fillingFrom } from '../../../../node/copies/model/copies.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'
import { importedVolume, makeClaim, makeNode, makeVolume, onNode } from '../../../support/volumes/volume-fixtures.ts'

const volume = { name: 'v', persistentVolumeClaim: { claimName: 'data' } }
const ofClaim = { namespace: 'default', name: 'data', uid: 'c1' }
const ours = { 'pv.kubernetes.io/provisioned-by': 'shoal.dev/local-path' }
const bound = (more: PersistentVolumeClaim['metadata'] = {}): PersistentVolumeClaim => makeClaim({ volumeName: 'pv' }, { annotations: { 'pv.kubernetes.io/bind-completed': 'yes' }, ...more }, { phase: 'Bound' })
const made = (spec: PersistentVolume['spec'] = {}): PersistentVolume => makeVolume('pv', { claimRef: ofClaim, nodeAffinity: onNode('n1'), ...spec }, { annotations: ours })

describe('kubelet / volumes / claimed', () => {
  let folder: string
  const place = async (claim: PersistentVolumeClaim | undefined, found: PersistentVolume | undefined, pod: Pod = makePod(), node: Node | undefined = makeNode('n1')): Promise<string | undefined> => {
    const api = new FakeApi()
    const volumes = new Volumes({ copyWithData, transport: api, clock: api.clock, metrics: noMetrics, tokens: new TokenKeeper({ transport: api, clock: api.clock }), node: () => node }, { podsDirectory: join(folder, 'pods'), volumesDirectory: join(folder, 'volumes'), volatileDirectory: join(folder, 'volatile') })
    const objects = { configMap: () => undefined, secret: () => undefined, claim: () => claim, volume: () => found }
    const paths = await volumes.setUp({ ...pod, spec: { ...specOf(pod), volumes: [volume] } }, { podAddresses: [], hostAddresses: [], allocatable: {}, signal: new AbortController().signal, objects })
    return paths.get('v')
  }
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-claimed-'))
  })
  afterEach(() => rmSync(folder, { recursive: true, force: true }))

  it('makes the folder that every user may write, and never changes it again', async () => {
    const path = await place(bound(), made()) ?? ''
    equal(path, join(folder, 'volumes', 'pv'))
    equal(statSync(path).mode & 0o7777, 0o777)
    writeFileSync(join(path, 'kept'), 'x')
    rmSync(path, { recursive: true })
    mkdirSync(path, { mode: 0o750 })
    await place(bound(), made())
    equal(statSync(path).mode & 0o7777, 0o750)
  })

  it('mounts what people have put there, and says so when it is not there', async () => {
    mkdirSync(join(folder, 'disk'))
    const local = (path: string): PersistentVolume => makeVolume('pv', { claimRef: ofClaim, local: { path } })
    equal(await place(bound(), local(join(folder, 'disk'))), join(folder, 'disk'))
    await rejects(place(bound(), local(join(folder, 'none'))), /path ".*none" does not exist/)
    writeFileSync(join(folder, 'sda'), 'a disk that nobody has mounted')
    await rejects(place(bound(), local(join(folder, 'sda'))), /path ".*sda" is neither a folder nor a block device/)
    equal(await place(bound(), makeVolume('pv', { claimRef: ofClaim, hostPath: { path: join(folder, 'host'), type: 'DirectoryOrCreate' } })), join(folder, 'host'))
    await rejects(place(bound(), makeVolume('pv', { claimRef: ofClaim, flocker: {} })), /persistent volumes of kind flocker are not supported/)
  })

  it('gives no container a folder, or nothing, in the place of a block device', async () => {
    mkdirSync(join(folder, 'disk'))
    const disk = (volumeMode: string): PersistentVolume => makeVolume('pv', { claimRef: ofClaim, local: { path: join(folder, 'disk') }, volumeMode })
    await rejects(place(bound(), disk('Block')), /path ".*disk" is not a block device/)
    await rejects(place(bound(), made({ volumeMode: 'Block' })), /only volumes of kind local and csi can be block devices/)
    const user = makePod({ containers: [{ name: 'main', image: 'i', volumeDevices: [{ name: 'v', devicePath: '/dev/x' }] }] })
    await rejects(place(bound(), disk('Filesystem'), user), /volume v has volumeMode Filesystem, but is specified in volumeDevices/)
    const folderUser = makePod({ containers: [{ name: 'main', image: 'i', volumeMounts: [{ name: 'v', mountPath: '/v' }] }] })
    await rejects(place(bound(), disk('Block'), folderUser), /volume v has volumeMode Block, but is specified in volumeMounts/)
  })

  it('gives no Pod a volume that is being filled or set aside, and no further Pod one that is being replaced', async () => {
    const marked = (annotations: object): PersistentVolume => ({ ...made(), metadata: { name: 'pv', annotations: { ...ours, ...annotations } } })
    const running = { ...makePod(), status: { phase: 'Running' } }
    await rejects(place(bound(), marked(fillingFrom([])), running), /pv is being filled from a copy/)
    await rejects(place(bound(), marked({ 'shoal.dev/set-aside': '2026-01-01T00:00:00Z' }), running), /pv is set aside/)
    await rejects(place(bound(), marked({ 'shoal.dev/replaced-by': 'next' })), /pv is being replaced by next/)
    equal(await place(bound(), marked({ 'shoal.dev/replaced-by': 'next' }), running), join(folder, 'volumes', 'pv'))
  })

  it('makes no empty folder for a volume that has a copy with data: the disk is another', async () => {
    const copy = { id: 'abcdef01', round: 1, at: '2026-01-01T00:00:00Z', bytes: 5, holder: 'n2', repository: '0123456789abcdef-1', damage: 'perhaps' }
    const lost = { ...made(), metadata: { name: 'pv', annotations: { ...ours, ...fillingFrom([copy]), 'shoal.dev/copied-at': copy.at } } }
    await rejects(place(bound(), lost), /its folder .* is gone\. To recover from the copy of 2026-01-01T00:00:00Z: shoal volume recover default\/data/)
    const undeleted = { ...lost, metadata: { name: 'pv', annotations: { ...lost.metadata.annotations, 'shoal.dev/undeleted': 'true' } } }
    await rejects(place(bound(), undeleted), /shoal volume recover/)
    equal(existsSync(join(folder, 'volumes', 'pv')), false)
  })

  it('says what of the disk failed', async () => {
    writeFileSync(join(folder, 'volumes'), 'a file where a folder should be')
    await rejects(place(bound(), made()), /cannot create its folder: (ENOTDIR|EEXIST)/)
  })

  it('mounts nothing that is not the claim\'s, or not here, or on its way out', async () => {
    await rejects(place(undefined, undefined), /persistentvolumeclaim "data" not found/)
    await rejects(place(makeClaim(), made()), /PVC "data" is not bound/)
    await rejects(place(bound(), undefined), /failed to fetch PV pv from API server/)
    await rejects(place(bound(), made({ claimRef: { ...ofClaim, uid: 'other' } })), /belongs to another claim/)
    await rejects(place(bound(), made(), makePod(), makeNode('n2')), /node affinity does not match/)
    const ending = bound({ annotations: { 'pv.kubernetes.io/bind-completed': 'yes' }, deletionTimestamp: 'x' })
    await rejects(place(ending, made()), /can't start pod because PVC "data" is being deleted/)
    equal(await place(ending, made(), makePod({}, {}, { phase: 'Running' })), join(folder, 'volumes', 'pv'))
    equal(existsSync(join(folder, 'volumes', 'other')), false)
  })

  it('gives no Pod an imported volume before its data is there, and creates no folder for it', async () => {
    const path = join(folder, 'k3s')
    const imported = importedVolume({ hostPath: { path, type: 'DirectoryOrCreate' } })
    await rejects(place(bound(), imported), /k3s of the imported volume pv is missing on n1/)
    equal(existsSync(path), false)
    mkdirSync(path)
    await rejects(place(bound(), imported), /is empty on n1.*shoal\.dev\/allow-empty=true/)
    writeFileSync(join(path, 'rows'), 'x')
    equal(await place(bound(), imported), path)
    rmSync(join(path, 'rows'))
    equal(await place(bound(), imported), path)
    await rejects(place(bound(), importedVolume({ hostPath: { path } }, { 'shoal.dev/set-aside': '' })), /set aside/)
  })

  it('starts with an empty imported volume if that is allowed', async () => {
    const path = join(folder, 'k3s')
    mkdirSync(path)
    const allowed = importedVolume({ hostPath: undefined, local: { path } }, { 'shoal.dev/allow-empty': 'true' })
    equal(await place(bound(), allowed), path)
  })
})
