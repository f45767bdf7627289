// Which peers pull which images in advance, on the fake runtime.
import { deepEqual, equal } from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../node/base/logger.ts'
import { prepullBackOff } from '../../../node/images/limits.ts'
import { prepullingNodes } from '../../../node/images/plan.ts'
import { Prepuller } from '../../../node/images/prepuller.ts'
import { Images } from '../../../node/kubelet/images/images.ts'
import type { Node } from '../../../node/objects/generated/core-v1.ts'
import { managerLabel, projectLabel } from '../../../node/objects/pods/projects.ts'
import type { StoredValue } from '../../../node/store/types.ts'
import { noInfo } from '../../support/images/image-peers.ts'
import { FakeRuntime } from '../../support/kubelet/fake-runtime.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const digest = `@sha256:${'a'.repeat(64)}`
const web = `a.test/web${digest}`
const specOf = (image: string): object => ({ template: { spec: { containers: [{ image }] } } })
const nodeOf = (name: string, architecture: string): Node => ({
  metadata: { name, labels: { name } },
  status: { nodeInfo: { ...noInfo, architecture } },
})

describe('images / prepuller', () => {
  let folder: string
  let clock: ManualClock
  let runtime: FakeRuntime
  let images: Images
  let prepuller: Prepuller
  let rows: StoredValue[]
  let sizeBytes: number
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-prepuller-'))
    clock = new ManualClock()
    runtime = new FakeRuntime(clock)
    rows = []
    sizeBytes = 1_000
    const deps = { runtime, clock, logger: silentLogger, freeBytes: () => Promise.resolve(20e9) }
    images = new Images(deps, { ctrPath: 'false', endpoint: '', archivesDirectory: folder, dataDirectory: folder })
    prepuller = new Prepuller({
      ...deps,
      images,
      peers: { self: 'ant', alive: () => [] },
      state: {
        range: (prefix) => ({ items: rows.filter(({ key }) => key.startsWith(prefix)), remaining: 0, revision: 1 }),
      },
      nodes: () => [{ metadata: { name: 'ant' }, status: { images: [{ names: [web], sizeBytes }] } }],
      credentials: () => Promise.resolve([]),
    })
    store('apps/deployments/shop/web', specOf(`a.test/web:1${digest}`))
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  function store(key: string, spec: object, manager = 'shoal'): void {
    const metadata = { namespace: 'shop', labels: { [managerLabel]: manager, [projectLabel]: 'shop' } }
    const value = Buffer.from(JSON.stringify({ metadata, spec }))
    rows.push({ key: `/registry/${key}`, value, revision: 1, createRevision: 1, terminating: false })
  }

  async function pullsAfter(ms: number): Promise<number> {
    clock.advance(ms)
    await prepuller.look()
    return runtime.calls.filter((call) => call.startsWith('pullImage')).length
  }

  it('pulls and protects the digests of projects, and no other image', async () => {
    store('batch/cronjobs/shop/report', { jobTemplate: { spec: specOf(`a.test/report${digest}`) } })
    store('apps/deployments/shop/tag', specOf('a.test/tag:1'))
    store('apps/deployments/shop/built', specOf(`shoal.internal/shop/built${digest}`))
    store('apps/deployments/shop/chart', specOf(`a.test/chart${digest}`), 'Helm')
    equal(await pullsAfter(0), 2)
    deepEqual([...images.pinned], [web, `a.test/report${digest}`])
    equal(await pullsAfter(prepullBackOff.maxMs), 2)
  })

  it('pulls nothing that would fill the disk', async () => {
    sizeBytes = 5e9
    equal(await pullsAfter(0), 0)
  })

  it('asks a failing registry less and less often', async () => {
    runtime.failures.set('pullImage', '429 Too Many Requests')
    const counts = []
    for (let look = 0; look < 4; look++) counts.push(await pullsAfter(prepullBackOff.firstMs))
    deepEqual(counts, [1, 2, 2, 3])
  })

  it('chooses three nodes of each architecture that the service allows, and none with a full disk', () => {
    const full = { metadata: { name: 'full' }, status: { conditions: [{ type: 'DiskPressure', status: 'True' }] } }
    const nodes = [...['a', 'b', 'c', 'd', 'e'].map((name) => nodeOf(name, 'amd64')), nodeOf('pi', 'arm64'), full]
    const chosen = (nodeSelector = {}) =>
      prepullingNodes({ name: web, pod: { metadata: {}, spec: { containers: [], nodeSelector } } }, nodes)
    deepEqual(chosen().slice(3), ['pi'])
    deepEqual(chosen({ name: 'e' }), ['e'])
  })
})
