// Pods that need more than a machine may have: where it lacks that, the Node says so, nothing starts, and `shoal why`
// names the remedy.
import { deepEqual, equal, match } from 'node:assert/strict'
import { declaredFeatures, lackOf, type Platform, usableHandlers } from '../../../node/kubelet/abilities.ts'
import type { Pod, PodSpec } from '../../../node/objects/generated/core-v1.ts'
import { inabilityCauses } from '../../../node/why/pod-wishes.ts'
import { eventually } from '../../support/eventually.ts'
import { KubeletBench } from '../../support/kubelet/kubelet-bench.ts'
import { makePod, named } from '../../support/kubelet/pod-fixtures.ts'

const handlers = [{ name: '', features: { recursiveReadOnlyMounts: true, userNamespaces: true } }]
const able: Platform = {
  runtime: { name: 'containerd', version: 'v2.1.4' },
  handlers,
  hasGroupsPolicy: true,
  kernel: '6.12.38+deb13-amd64',
  rootless: false,
}
const isolated: Partial<PodSpec> = { hostUsers: false }
const strict: Partial<PodSpec> = { securityContext: { supplementalGroupsPolicy: 'Strict' } }
const withImage: Partial<PodSpec> = {
  volumes: [{ name: 'site', image: { reference: 'site:1' } }],
  containers: [named('main', { volumeMounts: [{ name: 'site', mountPath: '/site', subPath: 'html' }] })],
}

describe('kubelet / abilities', () => {
  const lack = (spec: Partial<PodSpec>, platform: Partial<Platform>, handler = ''): string =>
    lackOf(makePod(spec), handler, { ...able, ...platform })?.message ?? ''

  it('lacks nothing on a machine of today', () => equal(lack({ ...isolated, ...strict, ...withImage }, {}), ''))
  it('names what keeps a Pod from its user namespace', () => {
    match(
      lack(isolated, { kernel: '6.1.0-37-amd64' }),
      /Linux 6\.1\.0-37-amd64 cannot .* Install Linux 6\.3 or later\.$/,
    )
    match(lack(isolated, { rootless: true }), /Run it as root\.$/)
    match(lack(isolated, {}, 'kata'), /the handler kata of containerd v2\.1\.4 does not offer them/)
    equal(lack(isolated, { kernel: '5.14.0-570.el9.x86_64' }), '')
  })
  it('tells of user namespaces only if the kernel has them too', () => {
    deepEqual(
      [able, { ...able, kernel: '6.1.0' }].map((each) => usableHandlers(each)[0]?.features.userNamespaces),
      [true, false],
    )
  })
  it('declares images as volumes for the runtimes that are known to mount them', () => {
    const runtimes = [
      ['containerd', '1.6.20~ds1'],
      ['containerd', '2.0.5'],
      ['containerd', '2.10.0'],
      ['cri-o', '1.33.1'],
      ['docker', '28.0.0'],
    ] as const
    deepEqual(
      runtimes.map(([name, version]) =>
        declaredFeatures({ ...able, runtime: { name, version } }).includes('ImageVolume'),
      ),
      [false, false, true, true, false],
    )
    deepEqual(declaredFeatures(able), declaredFeatures(able).toSorted())
  })
})

describe('kubelet / abilities / in the kubelet', () => {
  let bench: KubeletBench
  beforeEach(async () => {
    bench = new KubeletBench()
    await bench.start()
  })
  afterEach(() => bench.stop())

  async function explained(spec: Partial<PodSpec>): Promise<{ readonly pod: Pod; readonly why: string }> {
    await bench.create('web', spec)
    await bench.until('the reason', 'web', (pod) => pod !== undefined && inabilityCauses(pod).length > 0)
    const pod = (await bench.pod('web')) ?? makePod()
    deepEqual(bench.runtime.calls, [])
    return {
      pod,
      why: inabilityCauses(pod)
        .map(({ cause }) => cause)
        .join(),
    }
  }

  it('a Pod waits for its user namespace', async () => {
    const { pod, why } = await explained(isolated)
    equal(pod.status?.phase, 'Pending')
    match(why, /^Its Node n1 lacks a feature: .*User namespaces .*: Shoal runs without root.*\. Run it as root\.$/)
    // A notification leaves out the kubelet's message, and the advice in it.
    match(inabilityCauses(pod)[0]?.remedy ?? '', /on a Node that has it/)
  })

  it("a program's own message is not taken for a missing feature", () => {
    const terminated = { exitCode: 1, message: 'fetch is not supported in this node version' }
    const app = { name: 'app', image: 'app', imageID: '', ready: false, restartCount: 1, state: { terminated } }
    deepEqual(inabilityCauses({ metadata: {}, status: { containerStatuses: [app] } }), [])
  })

  it('a Pod with strict groups is refused, as in Kubernetes', async () => {
    const { pod, why } = await explained(strict)
    deepEqual([pod.status?.phase, pod.status?.reason], ['Failed', 'SupplementalGroupsPolicyNotSupported'])
    match(why, /would add the groups of the image\. Install containerd 2\.0 or later\.$/)
    deepEqual((await eventually('the Node', () => bench.node())).status?.features, { supplementalGroupsPolicy: false })
  })

  it('a Pod with an image as a volume starts once the runtime is newer, and its image is pulled like that of a container', async () => {
    match(
      (await explained(withImage)).why,
      /containerd 1\.0-fake cannot mount them\. Install containerd 2\.1 or later\.$/,
    )
    bench.runtime.versionText = '2.1.0'
    bench.runtime.failures.set('pullImage', 'not found')
    const waiting = (pod: Pod | undefined): string => pod?.status?.containerStatuses?.[0]?.state?.waiting?.message ?? ''
    await bench.until('the pull', 'web', (pod) => waiting(pod).startsWith('image "site:1" of volume "site": '), 200)
    bench.runtime.failures.clear()
    await bench.until('the start', 'web', (pod) => pod?.status?.phase === 'Running', 1_000)
    const [mount] = [...bench.runtime.configs.values()][0]?.mounts ?? []
    deepEqual(
      [mount?.image, mount?.imageSubPath, mount?.readonly],
      [{ image: 'sha256:docker.io/library/site:1' }, 'html', true],
    )
  })
})
