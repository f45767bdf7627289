// What people read of Pods that are not well: for each usual trouble the cause, and what helps.
import { deepEqual, equal, match } from 'node:assert/strict'
import { whyPod } from '../../../../node/objects/pods/why.ts'
import type { EventSeen, PodSeen } from '../../../../node/objects/pods/why.ts'

const container = { name: 'main', ready: false, restartCount: 0, image: 'example/web:1' }
const pod = (status: PodSeen['status'], nodeName: string | undefined = 'n1'): PodSeen => ({
  metadata: { name: 'web' },
  spec: { nodeName },
  status,
})
const first = (one: PodSeen, events: readonly EventSeen[] = []): string =>
  whyPod(one, events).map(({ cause, remedy }) => `${cause} | ${remedy}`)[0] ?? ''
const inContainer = (state: object, more: object = {}): PodSeen =>
  pod({ phase: 'Running', containerStatuses: [{ ...container, state, ...more }] })

describe('objects / pods / why', () => {
  it('no place, with what would make one', () => {
    const unplaced = (message: string): PodSeen =>
      pod(
        { phase: 'Pending', conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }] },
        undefined,
      )
    match(
      first(unplaced('0/3 nodes are available: 3 Insufficient cpu.')),
      /^No Node can take it: 0\/3 .*\| Request less/,
    )
    match(
      first(unplaced("0/3 nodes are available: 3 node(s) didn't match Pod's node affinity/selector.")),
      /label a Node/,
    )
    match(first(unplaced('0/3 nodes are available: 3 node(s) had untolerated taint {x: }.')), /Tolerate the taint/)
  })

  it('an image that cannot be pulled, in the words of the runtime', () => {
    const events = [
      { reason: 'Failed', message: 'Failed to pull image "example/web:1": not found' },
      { reason: 'Failed', message: 'Error: ImagePullBackOff' },
    ]
    match(
      first(inContainer({ waiting: { reason: 'ImagePullBackOff', message: 'Back-off pulling image' } }), events),
      /example\/web:1 of container main cannot be pulled: Failed to pull .*not found \| .*imagePullSecrets/,
    )
  })

  it('a pull limit, and a digest that the registry has deleted', () => {
    const failed = (message: string): string =>
      first(inContainer({ waiting: { reason: 'ErrImagePull', message } }, { image: 'web:1@sha256:429' }))
    match(failed('429 Too Many Requests'), /limits pulls.*--with-registry-auth/)
    match(failed('web@sha256:429: not found'), /does not have this digest.*--pull/)
  })

  it('a program that does not stay up: how it ended', () => {
    const looping = (ended: object, events: readonly EventSeen[] = []): string =>
      first(
        inContainer({ waiting: { reason: 'CrashLoopBackOff' } }, { restartCount: 4, lastState: { terminated: ended } }),
        events,
      )
    equal(
      looping({ exitCode: 1, startedAt: '2026-01-01T00:00:00Z', finishedAt: '2026-01-01T00:00:03Z' }),
      'Container main does not stay up: it ended with status 1 after 3 s, and was started again 4 times | Its log says more.',
    )
    equal(
      first(inContainer({ waiting: { reason: 'CrashLoopBackOff' } }, { restartCount: 1 })),
      'Container main does not stay up, and was started again 1 time | Its log says more.',
    )
    match(looping({ exitCode: 137, reason: 'OOMKilled' }), /exceeded its memory limit.*limits\.memory/)
    match(looping({ exitCode: 127 }), /not found\).*command and args/)
    match(looping({ exitCode: 0 }), /must keep running/)
    match(
      looping({ exitCode: 137 }, [
        { reason: 'Unhealthy', message: 'Liveness probe failed: HTTP probe failed with statuscode: 500' },
      ]),
      /fails its probe.*statuscode: 500 \| Give it more time/,
    )
  })

  it('takes power cuts of the node for no crash loop', () => {
    const times = { startedAt: '2026-01-01T00:00:00Z', finishedAt: '2026-01-01T00:01:00Z' }
    const running = { running: { startedAt: times.finishedAt } }
    function codes(reason: string): readonly string[] {
      const terminated = { exitCode: 255, reason, ...times }
      const before = { restartCount: 2, lastState: { terminated } }
      const pods = [
        inContainer(running, { ...before, ready: true }),
        inContainer(running, before),
        inContainer({ waiting: { reason: 'CrashLoopBackOff' } }, before),
        inContainer({ terminated }, before),
      ].map((one) => ({ ...one, spec: { ...one.spec, restartPolicy: 'Always' } }))
      return pods.flatMap((one) => whyPod(one, [], Date.parse(times.finishedAt) + 30_000).map(({ code }) => code))
    }
    deepEqual(codes('Unknown'), ['container-restarted', 'pod-starting', 'pod-starting', 'pod-starting'])
    deepEqual(codes('Error'), Array(4).fill('container-crashed'))
  })

  it('last words stay inside one sentence, and a refused probe names its port', () => {
    const ended = { lastState: { terminated: { exitCode: 3, message: 'starting\nno database\n' } }, restartCount: 3 }
    equal(
      first(inContainer({ waiting: { reason: 'CrashLoopBackOff' } }, ended)),
      'Container main does not stay up: it ended with status 3, saying "no database", and was started again 3 times | Its log says more.',
    )
    const probed = {
      ...inContainer({ running: {} }),
      spec: {
        nodeName: 'n1',
        containers: [{ name: 'main', ports: [{ containerPort: 80 }], readinessProbe: { httpGet: { port: 8080 } } }],
      },
    }
    match(
      first(probed, [{ reason: 'Unhealthy', message: 'Readiness probe failed: connect ECONNREFUSED 10.244.0.2:8080' }]),
      /Nothing listens on port 8080 .*declares 80\)/,
    )
  })

  it('what is missing, a volume that cannot be mounted, a probe that fails', () => {
    match(
      first(
        inContainer({ waiting: { reason: 'CreateContainerConfigError', message: 'configmap "settings" not found' } }),
      ),
      /configmap "settings" not found \| Create what is missing/,
    )
    match(
      first(inContainer({ waiting: { reason: 'ContainerCreating' } }), [
        { reason: 'FailedMount', message: 'secret "tls" not found' },
      ]),
      /cannot be prepared: secret "tls" not found/,
    )
    match(
      first(inContainer({ running: {} }), [
        { reason: 'Unhealthy', message: 'Readiness probe failed: connection refused' },
      ]),
      /runs but is not ready: Readiness probe failed: connection refused/,
    )
  })

  it('nothing of a Pod that is well or has done its work, and deletion that waits', () => {
    deepEqual(
      whyPod(
        pod({
          phase: 'Running',
          conditions: [{ type: 'Ready', status: 'True' }],
          containerStatuses: [{ ...container, ready: true, state: { running: {} } }],
        }),
        [],
      ),
      [],
    )
    deepEqual(whyPod(pod({ phase: 'Succeeded' }), []), [])
    match(
      first({ ...pod({}), metadata: { deletionTimestamp: 'now', finalizers: ['example.com/wait'] } }),
      /waits for example\.com\/wait/,
    )
    match(
      first(pod({ phase: 'Failed', reason: 'Evicted', message: 'The node was low on resource: memory.' })),
      /^It was evicted: The node was low/,
    )
  })
})
