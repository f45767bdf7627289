// The stories of pod-stories.ts with kubectl, the real API server and the kubelet, on the containerd of this machine,
// and on the newest one that Debian has with the runc of conda-forge. Needs root.
import { deepEqual, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { buildImage } from '../../../node/cli/machines/images.ts'
import { copyWithData } from '../../../node/copies/api.ts'
import { createKubelet } from '../../../node/kubelet/kubelet.ts'
import { criRuntime } from '../../../node/kubelet/runtime/cri.ts'
import type { Runtime } from '../../../node/kubelet/runtime/types.ts'
import type { Kubelet } from '../../../node/kubelet/types.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'
import { condaProgram } from '../../support/conda.ts'
import { startContainerd, type TestContainerd } from '../../support/kubelet/containerd.ts'
import { HandLease, HandTakeover } from '../../support/controllers/control-plane.ts'
import { eventually } from '../../support/eventually.ts'
import { testOptions } from '../../support/kubelet/kubelet-bench.ts'
import { isolationStories, resizeStories, siteRecipe, type Stage } from './pod-stories.ts'
import { ordinaryMachine } from '../../support/ordinary.ts'

/** The programs are looked for when the containerd starts, and it hands its own path on. */
async function startNewest(): Promise<TestContainerd> {
  const newer = execFileSync(join(import.meta.dirname, '../../later-package.sh'), ['forky', 'containerd'], {
    encoding: 'utf8',
  }).trim()
  const runc = condaProgram('runc')
  const path = process.env['PATH']
  process.env['PATH'] = `${newer}/usr/bin:${path}`
  try {
    return await startContainerd(
      ['busybox'],
      (text) => text.replace('BinaryName = "runc"', `BinaryName = "${runc}"`),
      true,
    )
  } finally {
    process.env['PATH'] = path
  }
}

/** Sets a stage up for the tests of a suite. */
function stageOn(start: () => Promise<TestContainerd>): {
  readonly stage: Stage
  readonly parts: () => { readonly runtime: Runtime; readonly containerd: TestContainerd }
} {
  let api: ApiFixture
  let containerd: TestContainerd
  let runtime: Runtime
  let kubelet: Kubelet

  async function startKubelet(): Promise<void> {
    const transport = api.transport()
    kubelet = createKubelet(
      {
        ...ordinaryMachine,
        copyWithData,
        transport,
        volumeTransport: transport,
        runtime,
        clock: systemClock(),
        logger: silentLogger,
        metrics: noMetrics,
        random: seededRandom(1),
        lease: new HandLease(),
        takeover: new HandTakeover(),
        networkReady: () => true,
        endpointsWithdrawn: () => Promise.resolve(),
        rulesInForce: () => Promise.resolve(),
        waitEndpointOut: () => Promise.resolve(true),
      },
      {
        ...testOptions(containerd.folder),
        criEndpoint: containerd.endpoint,
        rootless: false,
        cgroupParent: containerd.cgroup,
      },
    )
    await kubelet.start()
  }

  const stage: Stage = {
    node: 'n1',
    patienceMs: 90_000,
    kubectl: (args, input) => api.kubectl.ok(args, input),
    inside: async ({ metadata }, script) => {
      const container = (await runtime.listContainers(metadata.uid)).find(
        ({ name, state }) => name === 'main' && state === 'running',
      )
      const { exitCode, stdout, stderr } = await runtime.execSync(
        container?.id ?? '',
        ['sh', '-c', script],
        stage.patienceMs,
      )
      if (exitCode !== 0) throw new Error(Buffer.from(stderr).toString())
      return Buffer.from(stdout).toString()
    },
    outside: (script) => execFileSync('sh', ['-c', script], { encoding: 'utf8' }),
    restartDaemon: () => kubelet.stop().then(startKubelet),
  }

  before(async () => {
    containerd = await start()
    runtime = criRuntime(containerd.endpoint)
    api = await ApiFixture.start()
    // No controller runs here, which would make it.
    await stage.kubectl(['create', 'configmap', 'kube-root-ca.crt', '--from-literal=ca.crt=none'])
    await startKubelet()
    const images = join(tmpdir(), 'shoal-test-images')
    await buildImage(siteRecipe, join(images, 'site.tar'), join(images, 'debian'))
    await kubelet.loadImage(join(images, 'site.tar'))
  })
  after(async () => {
    await kubelet.stop()
    runtime.close()
    await api.stop()
    await containerd.stop()
  })
  return { stage, parts: () => ({ runtime, containerd }) }
}

describe("e2e / kubernetes / kubelet / this machine's containerd", function () {
  this.timeout(240_000)
  resizeStories(stageOn(() => startContainerd(['busybox'])).stage)
})

describe('e2e / kubernetes / kubelet / the newest containerd', function () {
  this.timeout(240_000)
  const { stage, parts } = stageOn(startNewest)
  isolationStories(stage)

  it('counts a mounted image as used, and leaves nothing of these Pods behind', async () => {
    const { runtime, containerd } = parts()
    await stage.kubectl(['delete', 'pod', 'merge', 'strict'])
    await eventually('their containers are gone', async () =>
      (await runtime.listSandboxes()).every(({ podName }) => !['merge', 'strict'].includes(podName)),
    )
    ok((await runtime.usedImages()).has((await runtime.imageStatus(siteRecipe.name))?.id ?? 'none'))
    await stage.kubectl(['delete', 'pods', '--all'])
    await eventually('the runtime is empty', async () => (await runtime.listSandboxes()).length === 0, stage.patienceMs)
    deepEqual(
      readFileSync('/proc/self/mounts', 'utf8')
        .split('\n')
        .filter((line) => line.includes(`${containerd.folder}/`) && /pods|image-volumes/.test(line)),
      [],
    )
  })
})
