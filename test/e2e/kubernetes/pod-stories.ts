// What Pods get of kernel and container runtime, seen from inside of real containers: resizes, limits of a whole Pod,
// user namespaces, images as volumes, groups. The same stories run on a containerd of this machine and in a whole
// machine, which has control groups of version 2. Both need containerd 2.1 and runc 1.2.
import { deepEqual, equal, match, notEqual, ok, rejects } from 'node:assert/strict'
import { appendFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { busyboxRecipe, type ImageRecipe } from '../../../node/cli/machines/images.ts'
import type {
  Container,
  ContainerStatus,
  Node,
  Pod,
  PodSpec,
  ResourceRequirements,
} from '../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../node/objects/pods/lifecycle.ts'
import { eventually } from '../../support/eventually.ts'

/** A busybox whose user www-data is in a further group, with a page to mount and a link that must not be followed. */
export const siteRecipe: ImageRecipe = {
  ...busyboxRecipe,
  name: 'docker.io/library/site:1',
  finish: (root) => {
    busyboxRecipe.finish(root)
    appendFileSync(join(root, 'etc/group'), 'of-image:x:5000:www-data\n')
    symlinkSync('/etc', join(root, 'outside'))
    mkdirSync(join(root, 'html'))
    writeFileSync(join(root, 'html/index.html'), 'welcome\n')
  },
}

/** A cluster of one Node that has the images `busybox` and `site:1`. */
export interface Stage {
  readonly node: string
  /** How long anything may take. */
  readonly patienceMs: number
  /** Answers what it printed; rejects if it fails. */
  kubectl(args: readonly string[], input?: string): Promise<string>
  /** Runs a script in the container `main` of a Pod; the same holds. */
  inside(pod: Pod, script: string): Promise<string>
  /** Runs a script on the Node. */
  outside(script: string): string
  restartDaemon(): Promise<void>
}

const mebibyte = 1024 ** 2
const size = (cpu: string, memory: string): ResourceRequirements => ({
  requests: { cpu, memory },
  limits: { cpu, memory },
})
const main = (pod: Pod): ContainerStatus | undefined => pod.status?.containerStatuses?.[0]

/** A container that runs until it is told to end. */
export const idle = (fields: Partial<Container> = {}): Container => ({
  name: 'main',
  image: 'busybox',
  imagePullPolicy: 'Never',
  command: ['sh', '-c', 'trap "exit 0" TERM; sleep 86400 & wait'],
  ...fields,
})

/** Prints the quota of processor time and the limit of memory of a control group, in either version. */
const boundsScript = (cpu: string, memory: string): string =>
  `cat ${cpu}/cpu.max ${cpu}/cpu.cfs_quota_us ${memory}/memory.max ${memory}/memory.limit_in_bytes 2> /dev/null | cut -d ' ' -f 1`
const numbersIn = (text: string): readonly number[] => text.trim().split(/\s+/).map(Number)

/** What a user does with the Pods of a stage. */
export class Pods {
  readonly #stage: Stage

  constructor(stage: Stage) {
    this.#stage = stage
  }

  async create(name: string, spec: Partial<PodSpec>): Promise<void> {
    const whole = { nodeName: this.#stage.node, terminationGracePeriodSeconds: 1, containers: [idle()], ...spec }
    await this.#stage.kubectl(
      ['create', '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: whole }),
    )
  }

  async until(name: string, holds: (pod: Pod) => boolean): Promise<Pod> {
    let last: Pod | undefined
    try {
      return await eventually(
        `the Pod ${name}`,
        async () => {
          const pod: Pod = JSON.parse(await this.#stage.kubectl(['get', 'pod', name, '-o', 'json']))
          last = pod
          return holds(pod) ? pod : undefined
        },
        this.#stage.patienceMs,
      )
    } catch (error) {
      throw new Error(`the Pod ${name} stays at ${JSON.stringify(last?.status)}`, { cause: error })
    }
  }

  async run(name: string, spec: Partial<PodSpec>): Promise<Pod> {
    await this.create(name, spec)
    return this.until(name, isPodReady)
  }

  /** Answers the Pod once its Node has looked at the new size. */
  async resize(name: string, spec: Partial<PodSpec>): Promise<Pod> {
    await this.#stage.kubectl(['patch', 'pod', name, '--subresource', 'resize', '-p', JSON.stringify({ spec })])
    return this.until(name, ({ metadata, status }) => status?.observedGeneration === metadata.generation)
  }

  resized(name: string): Promise<Pod> {
    return this.until(
      name,
      (pod) => isPodReady(pod) && pod.status?.conditions?.some(({ type }) => type.startsWith('PodResize')) === false,
    )
  }

  async containerBounds(pod: Pod): Promise<readonly number[]> {
    return numbersIn(
      await this.#stage.inside(pod, `cd /sys/fs/cgroup; ${boundsScript('.', '.')}; ${boundsScript('cpu', 'memory')}`),
    )
  }

  podBounds({ metadata: { uid = '' } }: Pod): readonly number[] {
    // Systemd spells the name in its own way.
    const groups = `$(find /sys/fs/cgroup -type d -name '*pod${uid.replaceAll('-', '?')}*' | sort)`
    return numbersIn(this.#stage.outside(`for group in ${groups}; do ${boundsScript('$group', '$group')}; done`))
  }
}

/** Limits of a whole Pod go up and down in its control group and in those of its containers. */
export async function resizesWholePod(stage: Stage, name: string): Promise<void> {
  const pods = new Pods(stage)
  const containers = [idle(), idle({ name: 'small', resources: { requests: { cpu: '10m' }, limits: { cpu: '100m' } } })]
  let pod = await pods.run(name, { resources: size('200m', '64Mi'), containers })
  deepEqual(
    [pods.podBounds(pod), await pods.containerBounds(pod)],
    [
      [20_000, 64 * mebibyte],
      [20_000, 64 * mebibyte],
    ],
  )
  for (const [millis, mebibytes] of [
    [400, 128],
    [150, 48],
  ] as const) {
    const resources = size(`${millis}m`, `${mebibytes}Mi`)
    await pods.resize(name, { resources })
    pod = await pods.resized(name)
    const bounds = [millis * 100, mebibytes * mebibyte]
    deepEqual([pods.podBounds(pod), await pods.containerBounds(pod)], [bounds, bounds])
    deepEqual(
      [pod.status?.resources, pod.status?.allocatedResources, main(pod)?.restartCount],
      [resources, resources.requests, 0],
    )
  }
}

/** The stories that any containerd can play. */
export function resizeStories(stage: Stage): void {
  const pods = new Pods(stage)

  it('resizes a container in place, but takes no memory away that is in use', async () => {
    const memory = { volumes: [{ name: 'memory', emptyDir: { medium: 'Memory' } }] }
    await pods.run('growing', {
      ...memory,
      containers: [idle({ resources: size('200m', '32Mi'), volumeMounts: [{ name: 'memory', mountPath: '/memory' }] })],
    })
    const to = (resources: ResourceRequirements): Promise<Pod> =>
      pods.resize('growing', { containers: [{ name: 'main', resources }] })
    await to(size('300m', '96Mi'))
    const grown = await pods.resized('growing')
    deepEqual(await pods.containerBounds(grown), [30_000, 96 * mebibyte])
    await stage.inside(grown, 'dd if=/dev/zero of=/memory/used bs=1M count=40')
    const held = await to(size('100m', '24Mi'))
    match(
      held.status?.conditions?.find(({ type }) => type === 'PodResizeInProgress')?.message ?? '',
      /below current usage/,
    )
    await stage.restartDaemon()
    await stage.inside(held, 'rm /memory/used')
    const shrunk = await pods.resized('growing')
    deepEqual(
      [await pods.containerBounds(shrunk), main(shrunk)?.resources, main(shrunk)?.restartCount],
      [[10_000, 24 * mebibyte], size('100m', '24Mi'), 0],
    )
  })

  it('restarts a container whose policy says so, in a Pod that restarts only on failure', async () => {
    const resizePolicy = [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }]
    await pods.run('restarting', {
      restartPolicy: 'OnFailure',
      containers: [idle({ resources: size('100m', '32Mi'), resizePolicy })],
    })
    await pods.resize('restarting', { containers: [{ name: 'main', resources: size('100m', '48Mi') }] })
    const pod = await pods.until('restarting', (each) => isPodReady(each) && main(each)?.restartCount === 1)
    deepEqual(await pods.containerBounds(pod), [10_000, 48 * mebibyte])
  })

  it('holds a whole Pod to its limits, and resizes them', () => resizesWholePod(stage, 'whole'))

  it('takes variables from a file, a name of its own, and restarts all containers by a rule', async () => {
    const volumeMounts = [{ name: 'shared', mountPath: '/shared' }]
    const write = idle({
      name: 'write',
      volumeMounts,
      command: ['sh', '-c', `echo >> /shared/runs; echo "RUNS='$(wc -l < /shared/runs)'" > /shared/env`],
    })
    const again = idle({
      env: [{ name: 'RUNS', valueFrom: { fileKeyRef: { volumeName: 'shared', path: 'env', key: 'RUNS' } } }],
      command: ['sh', '-c', '[ $RUNS = 2 ] || exit 42; sleep 86400'],
      restartPolicy: 'Never',
      restartPolicyRules: [{ action: 'RestartAllContainers', exitCodes: { operator: 'In', values: [42] } }],
    })
    const volumes = [{ name: 'shared', emptyDir: {} }]
    await pods.create('again', {
      restartPolicy: 'Never',
      hostnameOverride: 'mail.example.org',
      volumes,
      initContainers: [write],
      containers: [again],
    })
    const pod = await pods.until('again', (each) => isPodReady(each) && main(each)?.restartCount === 1)
    equal(await stage.inside(pod, 'echo $RUNS; hostname'), '2\nmail.example.org\n')
  })

  it('backs a container off whose program is missing', async () => {
    await pods.create('no-command', { containers: [idle({ command: ['/app'] })] })
    const pod = await pods.until('no-command', (each) => main(each)?.state?.waiting?.reason === 'CrashLoopBackOff')
    equal(main(pod)?.lastState?.terminated?.reason, 'StartError')
  })
}

/** The stories that need a runtime of today. */
export function isolationStories(stage: Stage): void {
  const pods = new Pods(stage)

  it('the Node says what it can', async () => {
    await eventually(
      'its features',
      async () => {
        const { status }: Node = JSON.parse(await stage.kubectl(['get', 'node', stage.node, '-o', 'json']))
        const hasUserNamespaces = status?.runtimeHandlers?.find(({ name = '' }) => name === '')?.features
          ?.userNamespaces
        return (
          hasUserNamespaces === true &&
          status?.features?.supplementalGroupsPolicy === true &&
          status.declaredFeatures?.includes('ImageVolume')
        )
      },
      stage.patienceMs,
    )
  })

  it('gives Pods users of their own, who own their volumes, and keep their ids when the daemon restarts', async () => {
    await stage.kubectl(['create', 'secret', 'generic', 'key', '--from-literal=key=secret'])
    const volumes = [
      { name: 'data', emptyDir: {} },
      { name: 'key', secret: { secretName: 'key', defaultMode: 0o400 } },
    ]
    const volumeMounts = [
      { name: 'data', mountPath: '/data' },
      { name: 'data', mountPath: '/part', subPath: 'part' },
      { name: 'key', mountPath: '/key' },
    ]
    const spec = { hostUsers: false, volumes, containers: [idle({ volumeMounts })] }
    const rangeOf = async (pod: Pod): Promise<readonly number[]> =>
      numbersIn(await stage.inside(pod, 'cat /proc/self/uid_map'))
    const first = await pods.run('first', spec)
    const range = await rangeOf(first)
    ok(range[0] === 0 && (range[1] ?? 0) >= 65_536 && range[2] === 65_536, range.join())
    const script =
      'touch /part/file; chown 33 /part/file; cat /key/key; echo; stat -c %u /data /data/part/file; echo bye > /dev/termination-log'
    equal(await stage.inside(first, script), 'secret\n0\n33\n')
    await stage.restartDaemon()
    const second = await pods.run('second', {
      ...spec,
      containers: [idle({ securityContext: { procMount: 'Unmasked' } })],
    })
    notEqual((await rangeOf(second))[1], range[1])
    const masks = 'grep -c " /proc/" /proc/self/mounts; true'
    deepEqual([await stage.inside(second, masks), (await stage.inside(first, masks)) === '0\n'], ['0\n', false])
    await stage.inside(first, '(sleep 1; kill 1) > /dev/null 2>&1 &')
    const again = await pods.until('first', (pod) => isPodReady(pod) && main(pod)?.restartCount === 1)
    deepEqual([await rangeOf(again), main(again)?.lastState?.terminated?.message], [range, 'bye\n'])
  })

  for (const hostUsers of [true, false]) {
    it(`mounts an image, whole and in part, read-only, ${hostUsers ? 'without' : 'with'} a user namespace`, async () => {
      const volumeMounts = [
        { name: 'site', mountPath: '/whole' },
        { name: 'site', mountPath: '/part', subPath: 'html' },
      ]
      const pod = await pods.run(`site-${hostUsers}`, {
        hostUsers,
        volumes: [{ name: 'site', image: { reference: 'site:1' } }],
        containers: [idle({ volumeMounts })],
      })
      equal(await stage.inside(pod, 'cat /whole/html/index.html; ls /part'), 'welcome\nindex.html\n')
      await rejects(stage.inside(pod, 'touch /whole/tmp/file'), /Read-only file system/)
    })
  }

  it('mounts no part of an image that it lacks, or that leads out of it', async () => {
    for (const subPath of ['none', 'outside']) {
      const containers = [idle({ volumeMounts: [{ name: 'site', mountPath: '/part', subPath }] })]
      await pods.create(subPath, { volumes: [{ name: 'site', image: { reference: 'site:1' } }], containers })
      const pod = await pods.until(subPath, (each) => main(each)?.state?.waiting?.reason === 'CreateContainerError')
      match(main(pod)?.state?.waiting?.message ?? '', /subpath/i)
      await stage.kubectl(['delete', 'pod', subPath, '--wait=false'])
    }
  })

  it('adds the groups of the image unless the policy is Strict, and tells as whom a container runs', async () => {
    for (const [supplementalGroupsPolicy, groups] of [
      ['Merge', [33, 4000, 5000]],
      ['Strict', [33, 4000]],
    ] as const) {
      const securityContext = { runAsUser: 33, runAsGroup: 33, supplementalGroups: [4000], supplementalGroupsPolicy }
      const pod = await pods.run(supplementalGroupsPolicy.toLowerCase(), {
        securityContext,
        containers: [idle({ image: 'site:1' })],
      })
      deepEqual(numbersIn(await stage.inside(pod, 'id -G')), groups)
      deepEqual(main(pod)?.user, { linux: { uid: 33, gid: 33, supplementalGroups: groups } })
    }
  })
}
