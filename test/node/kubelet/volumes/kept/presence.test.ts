// No Pod and no copy gets an empty folder in the place of data whose disk is missing. Needs root, for mounts.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { noMetrics } from '../../../../../node/base/metrics.ts'
import { copyWithData } from '../../../../../node/copies/api.ts'
import { recordFolders, recordMount, whyUnmounted } from '../../../../../node/kubelet/volumes/kept/presence.ts'
import { removeFolder, unmountAll } from '../../../../../node/kubelet/volumes/mount-table.ts'
import { TokenKeeper } from '../../../../../node/kubelet/volumes/tokens.ts'
import { Volumes } from '../../../../../node/kubelet/volumes/volumes.ts'
import type { Node, Volume } from '../../../../../node/objects/generated/core-v1.ts'
import { managerLabel, projectLabel } from '../../../../../node/objects/pods/projects.ts'
import { bindCompleted, provisionedBy } from '../../../../../node/objects/volumes/annotations.ts'
import { ownProvisioner } from '../../../../../node/objects/volumes/classes.ts'
import { FakeApi } from '../../../../support/api/fake-api.ts'
import { InstantBench } from '../../../../support/instant/bench.ts'
import { makePod } from '../../../../support/kubelet/pod-fixtures.ts'
import { makeClaim, makeVolume, reportingNode } from '../../../../support/volumes/volume-fixtures.ts'

const claimRef = { namespace: 'default', name: 'data', uid: 'c1' }
const objects = {
  configMap: () => undefined,
  secret: () => undefined,
  claim: () => makeClaim({ volumeName: 'v' }, { annotations: { [bindCompleted]: 'yes' } }, { phase: 'Bound' }),
  volume: () => makeVolume('v', { claimRef }, { annotations: { [provisionedBy]: ownProvisioner } }),
}
const context = { objects, podAddresses: [], hostAddresses: [], allocatable: {}, signal: new AbortController().signal }
const claimed: Volume = { name: 'data', persistentVolumeClaim: { claimName: 'data' } }
const deployed = { [managerLabel]: 'shoal', [projectLabel]: 'shop' }
const gone = /is gone\. If its disk is not mounted, mount it\..*shoal volume abandon default\/data --force/

function mount(path: string): void {
  mkdirSync(path, { recursive: true })
  execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', path])
}

describe('kubelet / volumes / kept / presence', () => {
  let root: string
  let bench: InstantBench
  let directory: string
  let folder: string
  let node: Node | undefined
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'shoal-presence-'))
    bench = new InstantBench(root)
    directory = bench.volumesDirectory
    folder = join(directory, 'v')
    node = undefined
  })
  afterEach(() => removeFolder(root))

  function restarted(): Volumes {
    const api = new FakeApi()
    const deps = { transport: api, clock: api.clock, metrics: noMetrics, node: () => node }
    const folders = { podsDirectory: join(root, 'pods'), volumesDirectory: directory, volatileDirectory: root }
    return new Volumes({ copyWithData, ...deps, tokens: new TokenKeeper(deps) }, folders)
  }
  const start = (volume = claimed, labels = {}): Promise<unknown> =>
    restarted().setUp(makePod({ volumes: [volume] }, { labels }), context)
  const copy = (): Promise<void> => bench.instants.use('v', {}, () => Promise.resolve())

  it('holds back Pods and copies until the folder is back', async () => {
    await start()
    renameSync(folder, join(root, 'away'))
    await recordFolders(directory, ['v'])
    await rejects(start(), gone)
    await rejects(copy(), /check that its disk is mounted/)
    renameSync(join(root, 'away'), folder)
    await start()
  })

  it('knows the volumes of an older version by their folders, and forgets deleted ones', async () => {
    mkdirSync(folder)
    await recordFolders(directory, ['v'])
    rmSync(folder, { recursive: true })
    await rejects(start(), gone)
    await recordFolders(directory, [])
    await recordFolders(directory, ['v'])
    await start()
  })

  it('also knows them by the sizes on the Node', async () => {
    node = reportingNode('n1', { sizes: new Map([['v', 4096]]) })
    await rejects(start(), gone)
  })

  it('writes nothing below the mount point of a missing disk, until its record is removed', async () => {
    mount(directory)
    await recordMount(directory)
    await unmountAll(directory)
    await recordMount(directory)
    await rejects(start(), /is not mounted at/)
    await rejects(restarted().contents.replace('v', Readable.from([])), /is not mounted at/)
    deepEqual(readdirSync(directory), [])
    rmSync((await whyUnmounted(directory))?.split(' rm ')[1] ?? '')
    await start()
  })

  it('waits for a disk that holds one volume', async () => {
    mount(folder)
    await start()
    await unmountAll(folder)
    await rejects(start(), /is not mounted at/)
    await rejects(copy(), /is not mounted at/)
  })

  it('waits for the disk of a host folder, unless the data has moved to its place', async () => {
    const disk = join(root, 'disk')
    const bound = { name: 'data', hostPath: { path: join(disk, 'db') } }
    mount(disk)
    await start(bound, deployed)
    await unmountAll(disk)
    await rejects(start(bound, deployed), /holds .*\/disk\/db is not mounted at .*\/disk\./)
    equal(existsSync(bound.hostPath.path), false)
    mount(disk)
    await start(bound, deployed)
    await unmountAll(disk)
    await start(bound)
    writeFileSync(join(disk, 'db/rows'), '')
    await start(bound, deployed)
    rmSync(join(disk, 'db/rows'))
    await start(bound, deployed)
  })
})
