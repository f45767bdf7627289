// Why a Pod is not well, in words for people, each with what to do, as far as the Pod itself and its events tell it.
// What takes other objects, such as the room on Nodes, is added in node/why. Pure.
// Source of the reasons: Kubernetes' kubelet, scheduler and controllers.
import { broken, note, type Observation, quoting, waiting } from '../../base/findings/finding.ts'
import type { Container, Probe, Volume } from '../generated/core-v1.ts'
import { placingRemedy } from './placing-remedies.ts'

interface Ended {
  readonly exitCode?: number | undefined
  readonly reason?: string | undefined
  readonly message?: string | undefined
  readonly startedAt?: string | null | undefined
  readonly finishedAt?: string | null | undefined
}

interface Waits {
  readonly reason?: string | undefined
  readonly message?: string | undefined
}

interface ContainerSeen {
  readonly name: string
  readonly ready: boolean
  readonly restartCount: number
  readonly image: string
  readonly state?:
    | {
        readonly running?: Pick<Ended, 'startedAt'> | undefined
        readonly waiting?: Waits | undefined
        readonly terminated?: Ended | undefined
      }
    | undefined
  readonly lastState?: { readonly terminated?: Ended | undefined } | undefined
}

/** What is looked at of a Pod; both the API's types and the dashboard's have it. */
export interface PodSeen {
  readonly metadata: {
    readonly name?: string | undefined
    readonly namespace?: string | undefined
    readonly deletionTimestamp?: string | undefined
    readonly finalizers?: readonly string[] | undefined
  }
  readonly spec?:
    | {
        readonly nodeName?: string | undefined
        readonly restartPolicy?: string | undefined
        readonly containers?: readonly Container[] | undefined
        readonly initContainers?: readonly Container[] | undefined
        readonly volumes?: readonly Volume[] | undefined
      }
    | undefined
  readonly status?:
    | {
        readonly phase?: string | undefined
        readonly reason?: string | undefined
        readonly message?: string | undefined
        readonly conditions?:
          | readonly {
              readonly type: string
              readonly status: string
              readonly reason?: string | undefined
              readonly message?: string | undefined
            }[]
          | undefined
        readonly containerStatuses?: readonly ContainerSeen[] | undefined
        readonly initContainerStatuses?: readonly ContainerSeen[] | undefined
      }
    | undefined
}

export interface EventSeen {
  readonly reason?: string | undefined
  readonly message?: string | undefined
  readonly lastTimestamp?: string | null | undefined
  readonly involvedObject?: { readonly fieldPath?: string | undefined } | undefined
}

/** A finding about a Pod. */
export interface Cause extends Observation {
  /** The container whose log may say more. */
  readonly container?: string
}

/** One container, with all that is known of it. */
interface Looked {
  readonly status: ContainerSeen
  readonly spec: Container | undefined
  /** Of its Pod. */
  readonly volumes: readonly Volume[]
  /** It runs to its end before the others start. */
  readonly isInit: boolean
  /** It is started again, however it ends. */
  readonly isLasting: boolean
  /** Its own and those of the whole Pod, the oldest first. */
  readonly events: readonly EventSeen[]
  /** NaN if the caller has not said. */
  readonly nowMs: number
}

/** A restart is told for so long after it. */
const restartToldMs = 10 * 60_000
/** A run has outlasted the one before it when it is twice as long, and this much more. */
const outlastMs = 60_000
/** A termination message may be a whole log. */
const lastWordsMost = 200

/** What exit statuses mean that a shell or the kernel gives. Source: POSIX, "Exit Status for Commands"; signal(7). */
const statuses: { readonly [status: number]: string } = {
  126: 'its command is there but cannot be run',
  127: 'its command was not found',
  134: 'it aborted',
  137: 'it was killed',
  139: 'it crashed (segmentation fault)',
  143: 'it was asked to end',
}

const imageReasons = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'InvalidImageName',
  'ErrImageNeverPull',
  'ImageInspectError',
  'RegistryUnavailable',
  'SignatureValidationFailed',
])

const newest = (events: readonly EventSeen[], reasons: readonly string[], text = /^/): EventSeen | undefined =>
  events.findLast(({ reason = '', message = '' }) => reasons.includes(reason) && text.test(message))

const sentence = (...parts: readonly (string | undefined)[]): string =>
  parts.filter((part) => part !== undefined && part !== '').join(': ')

const times = (count: number): string => `${count} ${count === 1 ? 'time' : 'times'}`

/** NaN for a time that is not known, so that every comparison with it fails. */
const msOf = (time: string | null | undefined): number => Date.parse(time ?? '')

const lastedMs = ({ startedAt, finishedAt }: Ended): number => msOf(finishedAt) - msOf(startedAt)

/** containerd says this of a container whose process it does not find any more, as after a power cut. */
const isLostWithNode = (ended: Ended | undefined): boolean => ended?.exitCode === 255 && ended.reason === 'Unknown'

/** How a program ended, with its last words if it has a message. */
function endOf(ended: Ended, spec: Container | undefined): string {
  const { exitCode = 0, reason, message = '' } = ended
  if (isLostWithNode(ended)) return 'it was stopped with its node'
  const limit = spec?.resources?.limits?.['memory']
  if (reason === 'OOMKilled') return `it exceeded its memory limit${limit === undefined ? '' : ` (${limit})`}`
  const seconds = Math.round(lastedMs(ended) / 1000)
  const lasted = !Number.isFinite(seconds) || seconds < 0 ? '' : seconds === 0 ? ' at once' : ` after ${seconds} s`
  const meaning = statuses[exitCode] === undefined ? '' : ` (${statuses[exitCode]})`
  const lastWords = (message.trim().split('\n').at(-1) ?? '').slice(0, lastWordsMost)
  return `it ended with status ${exitCode}${lasted}${meaning}${lastWords === '' ? '' : `, saying "${lastWords}"`}`
}

const portOf = ({ httpGet, tcpSocket, grpc }: Probe): number | string | undefined =>
  (httpGet ?? tcpSocket ?? grpc)?.port

/** The probe that a failure speaks of, and the name of its field. */
function probeOf(
  spec: Container | undefined,
  failure: string,
): { readonly field: string; readonly probe: Probe | undefined } {
  const field = /^Startup|failed startup/.test(failure)
    ? 'startupProbe'
    : failure.startsWith('Readiness')
      ? 'readinessProbe'
      : 'livenessProbe'
  return { field, probe: spec?.[field] }
}

/** What the probe does and how often, and what to do about its failure. */
function probeAdvice(
  spec: Container | undefined,
  failure: string,
  otherwise: string,
): Pick<Cause, 'figures' | 'remedy'> {
  const { field, probe } = probeOf(spec, failure)
  if (probe === undefined) return { remedy: otherwise }
  const { httpGet, exec, periodSeconds = 10, timeoutSeconds = 1, failureThreshold = 3 } = probe
  const port = portOf(probe)
  const asks = httpGet === undefined ? 'connects to' : `asks for ${httpGet.path ?? '/'} on`
  const action = exec === undefined ? `${asks} port ${port}` : `runs \`${(exec.command ?? []).join(' ')}\``
  const figures = [
    `Its ${field} ${action} every ${periodSeconds} s, waits ${timeoutSeconds} s, and gives up after failing ${times(failureThreshold)} in a row.`,
  ]
  if (port === undefined || !/ECONNREFUSED|connection refused/.test(failure)) return { figures, remedy: otherwise }
  const declared = (spec?.ports ?? []).map(({ containerPort }) => containerPort)
  const hint =
    declared.length === 0 || typeof port === 'string' || declared.includes(port)
      ? ''
      : ` (the container declares ${declared.join(', ')})`
  return {
    figures,
    remedy: `Nothing listens on port ${port} of the Pod's address. Correct the port${hint}, have the program listen on 0.0.0.0, or give it more time to start.`,
  }
}

/**
 * What the probe said for which the kubelet ended this run; undefined if it ended otherwise. The status alone does not
 * tell it.
 */
function killingProbe({ spec, events }: Looked, ended: Ended | undefined): string | undefined {
  const killing = newest(events, ['Killing'], /failed (liveness|startup) probe/)
  const failure = newest(events, ['Unhealthy'], /^(Liveness|Startup) probe failed/)
  const said = (failure ?? killing)?.message
  if (said === undefined || ended === undefined) return said
  if (ended.reason === 'OOMKilled' || isLostWithNode(ended)) return undefined
  if (msOf(killing?.lastTimestamp) >= msOf(ended.startedAt)) return said
  // Events of a Pod that has too many are dropped. Then it counts that the run ended as one does that is told to stop,
  // and not too early.
  const { initialDelaySeconds = 0, periodSeconds = 0, failureThreshold = 1 } = probeOf(spec, said).probe ?? {}
  const isTooEarly = lastedMs(ended) < (initialDelaySeconds + (failureThreshold - 1) * periodSeconds - 1) * 1000
  const isOfEarlierRun = killing === undefined && msOf(failure?.lastTimestamp) < msOf(ended.startedAt)
  return [0, 137, 143].includes(ended.exitCode ?? 0) && !isTooEarly && !isOfEarlierRun ? said : undefined
}

/** Quotes a message of the kubelet. Kubernetes begins some with fixed words, which may leave the cluster. */
function withMessage(found: Observation, message = ''): Cause {
  const harmless = /^((Liveness|Readiness|Startup) probe failed|(secret|configmap) "[\w.-]+" not found)/i.exec(message)
  return { ...quoting(found, message), summary: sentence(found.cause, harmless?.[0]) }
}

/** A container that the runtime could not start. Runtimes put the reason behind a long chain of their own words. */
function startCause(name: string, message: string | undefined): Cause {
  const [, command, reason = ''] = /exec: "(.+?)": (.*)/.exec(message ?? '') ?? []
  const cannot = (detail: string | undefined, remedy: string): Cause =>
    withMessage(broken('container-start-failed', `Container ${name} cannot be started`, remedy), detail)
  if (command === undefined) {
    const remedy = /not found/.test(message ?? '')
      ? 'Create what is missing; the Pod then starts by itself.'
      : 'Correct the Pod, or its template.'
    return cannot(message, remedy)
  }
  if (/no such file|not found/.test(reason)) {
    const hint = command.includes(' ') ? ' Each argument is an item of its own in the list.' : ''
    return cannot(
      `its image has no program ${command}`,
      `Correct its command, or use an image that has the program.${hint}`,
    )
  }
  return cannot(
    `${command} cannot be run (${reason.replace(/: unknown$/, '')})`,
    'Make the file executable for the user of the container (chmod +x), or correct its command.',
  )
}

function crashRemedy({ reason, exitCode }: Ended): string {
  if (reason === 'OOMKilled') return 'Raise resources.limits.memory, or have the program use less.'
  if (exitCode === 0)
    return 'The container must keep running. Check that its command does not exit or go to the background.'
  return exitCode === 127 || exitCode === 126
    ? 'Look at command and args, and whether the image has that program.'
    : 'Its log says more.'
}

function crashOf(looked: Looked, ended: Ended | undefined): Cause {
  const {
    status: { name, restartCount },
    spec,
  } = looked
  if (ended?.reason === 'StartError') return startCause(name, ended.message)
  if (isLostWithNode(ended) && looked.isLasting)
    return waiting('pod-starting', `Container ${name} was stopped with its node, and is starting again`)
  const probe = killingProbe(looked, ended)
  if (probe !== undefined) {
    const advice = probeAdvice(
      spec,
      probe,
      'Give it more time (initialDelaySeconds, failureThreshold, a startupProbe), or fix what the probe checks.',
    )
    const soFar = restartCount > 0 ? `, ${times(restartCount)} so far` : ''
    const found = broken('probe-failed', `Container ${name} fails its probe and is therefore restarted${soFar}`)
    return { ...withMessage(found, probe), container: name, ...advice }
  }
  const again = restartCount > 0 ? `, and was started again ${times(restartCount)}` : ''
  if (ended === undefined)
    return {
      ...broken('container-crashed', `Container ${name} does not stay up${again}`, 'Its log says more.'),
      container: name,
    }
  const verdict = looked.isLasting || restartCount > 0 ? 'does not stay up' : 'has failed'
  const what = `Container ${name} ${verdict}`
  return {
    ...broken('container-crashed', `${what}: ${endOf(ended, spec)}${again}`, crashRemedy(ended)),
    summary: `${what}: ${endOf({ ...ended, message: '' }, spec)}`,
    container: name,
  }
}

/** What to do about a failed pull, by the runtime's message. */
function pullRemedy(image: string, said = ''): string {
  if (/too ?many ?requests/i.test(said))
    return 'The registry limits pulls, anonymous ones most. Run `docker login` and `shoal deploy --with-registry-auth`, or give the Pod imagePullSecrets. With a login already, wait: the node tries again.'
  if (image.includes('@') && /: not found|manifest unknown/i.test(said))
    return 'The registry does not have this digest; some delete it when its tag is rebuilt. Start a node that has the image, or run `shoal deploy SERVICE --pull` for what the tag names now, which may be a newer version. If you wrote the digest yourself, change it.'
  return 'Check its name, registry and tag. A private registry needs imagePullSecrets, or `docker login` and `shoal deploy --with-registry-auth`; `shoal image load` brings an image from a file.'
}

function waitingCause(looked: Looked, { reason = '', message }: Waits): Cause | undefined {
  const {
    status: { name, image, lastState },
    events,
  } = looked
  if (reason === 'CrashLoopBackOff') return crashOf(looked, lastState?.terminated)
  if (reason === 'Stopped') return note('pod-starting', `Container ${name} is stopped`, message)
  if (reason === 'WaitingForService')
    return quoting(waiting('pod-starting', `Container ${name} has not started`), message)
  if (reason === 'RestartingAllContainers')
    return waiting('pod-starting', 'All its containers are being restarted by a restart rule')
  if (imageReasons.has(reason)) {
    const said = newest(events, ['Failed'], /pull/)?.message ?? message
    const volume = looked.volumes.find((one) => one.image !== undefined && message?.includes(`"${one.name}"`) === true)
    const wanted = volume?.image?.reference ?? image
    const user = volume === undefined ? `container ${name}` : `volume "${volume.name}"`
    const what = `The image ${wanted} of ${user} cannot be pulled`
    return quoting(broken('image-pull-failed', what, pullRemedy(wanted, said)), said)
  }
  if (reason === 'CreateContainerConfigError' || reason === 'CreateContainerError' || reason === 'RunContainerError')
    return startCause(name, message)
  if (reason !== 'ContainerCreating' && reason !== 'PodInitializing' && reason !== '')
    return quoting(broken('container-start-failed', `Container ${name} waits`), sentence(reason, message))
  const held = newest(events, [
    'FailedMount',
    'FailedAttachVolume',
    'FailedMapVolume',
    'FailedCreatePodSandBox',
    'FailedPrepareDynamicResources',
  ])?.message
  if (held === undefined && (message ?? '') === '') return undefined
  const found = held === undefined ? waiting : broken
  const remedy = 'Provide what is missing; the Pod then starts by itself.'
  return withMessage(found('pod-setup', 'Its containers cannot be prepared', remedy), held ?? message)
}

/** A container that is ready now may be between two restarts, or on its way to the first. */
function readyCause(looked: Looked): Cause | undefined {
  const {
    status: { name, restartCount, state, lastState },
    spec,
    events,
    nowMs,
  } = looked
  const ended = lastState?.terminated
  const runsMs = nowMs - msOf(state?.running?.startedAt)
  if (ended !== undefined && runsMs < restartToldMs) {
    const cause = crashOf(looked, ended)
    const probe = killingProbe(looked, ended)
    const isLoop = (restartCount > 1 || probe !== undefined) && runsMs < 2 * lastedMs(ended) + outlastMs
    // A run that lasted, and ended with a reboot or a rare crash, is no part of a loop.
    if (isLoop && lastedMs(ended) < restartToldMs && !isLostWithNode(ended)) return cause
    const what = `Container ${name} runs again, and was restarted ${Math.max(0, Math.round(runsMs / 1000))} s ago`
    return quoting(note('container-restarted', what), probe ?? endOf(ended, spec))
  }
  const failure = newest(events, ['Unhealthy'], /^Liveness probe failed/)
  const { periodSeconds = 10, failureThreshold = 3 } = spec?.livenessProbe ?? {}
  const isFresh = nowMs - msOf(failure?.lastTimestamp) < periodSeconds * failureThreshold * 1000
  if (failure?.message === undefined || !isFresh) return undefined
  return {
    ...quoting(note('probe-failed', `Container ${name} is restarted if this goes on`), failure.message),
    ...probeAdvice(spec, failure.message, ''),
  }
}

function containerCause(looked: Looked): Cause | undefined {
  const {
    status: { name, ready, state = {}, lastState },
    spec,
    events,
  } = looked
  if (state.waiting !== undefined) return waitingCause(looked, state.waiting)
  if (state.terminated !== undefined)
    return state.terminated.exitCode === 0 && !looked.isLasting ? undefined : crashOf(looked, state.terminated)
  if (ready) return readyCause(looked)
  const ended = lastState?.terminated
  if (ended !== undefined && killingProbe(looked, ended) !== undefined) return crashOf(looked, ended)
  const probe = (
    newest(events, ['Unhealthy'], /^Readiness probe failed/) ?? newest(events, ['Unhealthy'], /^Startup probe failed/)
  )?.message
  if (probe !== undefined) {
    const advice = probeAdvice(spec, probe, 'Until the probe succeeds, Services send it nothing. Its log may say why.')
    const found = waiting('probe-failed', `Container ${name} runs but is not ready`)
    return { ...withMessage(found, probe), container: name, ...advice }
  }
  if (ended !== undefined) return crashOf(looked, ended)
  const what = looked.isInit
    ? `Init container ${name} still runs, and the others wait for it`
    : `Container ${name} runs but is not ready yet`
  return { ...waiting('pod-starting', what), container: name }
}

function containerCauses({ spec, status }: PodSeen, all: readonly EventSeen[], nowMs: number): readonly Cause[] {
  const causesOf = (
    seen: readonly ContainerSeen[] = [],
    specs: readonly Container[] = [],
    areInit = false,
  ): readonly Cause[] =>
    seen.flatMap((one) => {
      const own = specs.find(({ name }) => name === one.name)
      const isSidecar = own?.restartPolicy === 'Always'
      const events = all.filter(({ involvedObject }) => involvedObject?.fieldPath?.endsWith(`{${one.name}}`) ?? true)
      const isLasting =
        status?.phase !== 'Failed' && (areInit ? isSidecar : (own?.restartPolicy ?? spec?.restartPolicy) === 'Always')
      const volumes = spec?.volumes ?? []
      return (
        containerCause({ status: one, spec: own, volumes, isInit: areInit && !isSidecar, isLasting, events, nowMs }) ??
        []
      )
    })
  const first = causesOf(status?.initContainerStatuses, spec?.initContainers, true)
  // Containers behind one that holds them up say nothing of their own.
  const isHeld = status?.phase === 'Pending' && first.some(({ severity }) => severity !== 'note')
  const causes = isHeld ? first : [...first, ...causesOf(status?.containerStatuses, spec?.containers)]
  return causes.filter(({ cause }, at) => causes.findIndex((one) => one.cause === cause) === at)
}

/**
 * All that is known to hold a Pod up, the most telling first; empty for a Pod that is well. `events`: of this Pod, the
 * oldest first. Without the time nothing is said of containers that are ready.
 */
export function whyPod(pod: PodSeen, events: readonly EventSeen[], nowMs = Number.NaN): readonly Cause[] {
  const {
    metadata: { deletionTimestamp, finalizers = [] },
    spec,
    status = {},
  } = pod
  const { phase = 'Pending', conditions = [] } = status
  if (deletionTimestamp !== undefined) {
    if (finalizers.length === 0)
      return [waiting('pod-terminating', 'It is being deleted', 'Its containers have until their grace period ends.')]
    const what = `It is being deleted and waits for ${finalizers.join(', ')}`
    return [waiting('finalizer-pending', what, 'The controller that added the finalizer has to remove it.')]
  }
  if (phase === 'Succeeded') return []
  if (phase === 'Failed' && status.reason !== undefined) {
    const what = status.reason === 'Evicted' ? 'It was evicted' : `It failed (${status.reason})`
    const remedy = 'A workload replaces it; a standalone Pod is not restarted.'
    return [quoting(broken('pod-failed', what, remedy), status.message)]
  }
  const unplaced = conditions.find(({ type, status: is }) => type === 'PodScheduled' && is === 'False')
  if (unplaced !== undefined)
    return [
      broken(
        'pod-unschedulable',
        sentence('No Node can take it', unplaced.message),
        placingRemedy(unplaced.message ?? ''),
      ),
    ]
  if (spec?.nodeName === undefined) return [waiting('pod-unscheduled', 'The scheduler has not processed it yet')]
  const causes = containerCauses(pod, events, nowMs)
  if (causes.some(({ severity }) => severity !== 'note')) return causes
  const unmet = conditions.find(
    ({ type, status: is, message = '' }) => type === 'Ready' && is !== 'True' && message !== '',
  )
  return unmet === undefined ? causes : [quoting(waiting('pod-starting', 'It is not ready'), unmet.message), ...causes]
}
