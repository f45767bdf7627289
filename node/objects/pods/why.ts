// Why a Pod is not well, in words for people, each with what to do, as far as the Pod itself and its events tell it.
// What takes other objects, such as the room on Nodes, is added in node/why. Pure.
// Source of the reasons: Kubernetes' kubelet, scheduler and controllers.
import type { Container, Probe } from '../generated/core-v1.ts'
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

/** `broken` does not pass by itself, `waiting` may, and a `note` is worth knowing of something that works. */
export type Level = 'broken' | 'waiting' | 'note'

export interface Cause {
  readonly level: Level
  readonly what: string
  /** The numbers behind it, a line each. */
  readonly figures?: readonly string[]
  /** What to do about it; empty if there is nothing. */
  readonly remedy: string
  /** The container whose log may say more. */
  readonly container?: string
}

/** One container, with all that is known of it. */
interface Looked {
  readonly status: ContainerSeen
  readonly spec: Container | undefined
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

/** How a program ended, in words. */
function endOf(ended: Ended, spec: Container | undefined): string {
  const { exitCode = 0, reason, message = '' } = ended
  const limit = spec?.resources?.limits?.['memory']
  if (reason === 'OOMKilled') return `it used more memory than it may${limit === undefined ? '' : ` (${limit})`}`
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
  if (ended.reason === 'OOMKilled') return undefined
  if (msOf(killing?.lastTimestamp) >= msOf(ended.startedAt)) return said
  // Events of a Pod that has too many are dropped. Then it counts that the run ended as one does that is told to stop,
  // and not too early.
  const { initialDelaySeconds = 0, periodSeconds = 0, failureThreshold = 1 } = probeOf(spec, said).probe ?? {}
  const isTooEarly = lastedMs(ended) < (initialDelaySeconds + (failureThreshold - 1) * periodSeconds - 1) * 1000
  const isOfEarlierRun = killing === undefined && msOf(failure?.lastTimestamp) < msOf(ended.startedAt)
  return [0, 137, 143].includes(ended.exitCode ?? 0) && !isTooEarly && !isOfEarlierRun ? said : undefined
}

/** A container that the runtime could not start. Runtimes put the reason behind a long chain of their own words. */
function startCause(name: string, message: string | undefined): Cause {
  const [, command, reason = ''] = /exec: "(.+?)": (.*)/.exec(message ?? '') ?? []
  const cannot = `Container ${name} cannot be started`
  if (command === undefined) {
    const remedy = /not found/.test(message ?? '')
      ? 'Create what is missing; the Pod then starts by itself.'
      : 'Correct the Pod, or the template that it is made of.'
    return { level: 'broken', what: sentence(cannot, message), remedy }
  }
  if (/no such file|not found/.test(reason)) {
    const hint = command.includes(' ') ? ' Each argument is an item of its own in the list.' : ''
    return {
      level: 'broken',
      what: `${cannot}: its image has no program ${command}`,
      remedy: `Correct its command, or use an image that has the program.${hint}`,
    }
  }
  return {
    level: 'broken',
    what: `${cannot}: ${command} cannot be run (${reason.replace(/: unknown$/, '')})`,
    remedy: 'Make the file executable for the user of the container (chmod +x), or correct its command.',
  }
}

function crashRemedy({ reason, exitCode }: Ended): string {
  if (reason === 'OOMKilled') return 'Raise resources.limits.memory, or have the program use less.'
  if (exitCode === 0)
    return 'A container of such a Pod is to run on: does its command end by itself, or go to the background?'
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
  const probe = killingProbe(looked, ended)
  if (probe !== undefined) {
    const advice = probeAdvice(
      spec,
      probe,
      'Give it more time (initialDelaySeconds, failureThreshold, a startupProbe), or mend what the probe asks for.',
    )
    const soFar = restartCount > 0 ? `, ${times(restartCount)} so far` : ''
    return {
      level: 'broken',
      container: name,
      what: `Container ${name} fails its probe and is therefore restarted${soFar}: ${probe}`,
      ...advice,
    }
  }
  const again = restartCount > 0 ? `, and was started again ${times(restartCount)}` : ''
  if (ended === undefined)
    return {
      level: 'broken',
      container: name,
      what: `Container ${name} does not stay up${again}`,
      remedy: 'Its log says more.',
    }
  const verdict = looked.isLasting || restartCount > 0 ? 'does not stay up' : 'has failed'
  return {
    level: 'broken',
    container: name,
    what: `Container ${name} ${verdict}: ${endOf(ended, spec)}${again}`,
    remedy: crashRemedy(ended),
  }
}

/** What to do about a failed pull, by the runtime's message. */
function pullRemedy(image: string, said = ''): string {
  if (/too ?many ?requests/i.test(said))
    return 'The registry limits pulls, anonymous ones most. Run `docker login` and `shoal deploy --with-registry-auth`, or give the Pod imagePullSecrets. With a login already, wait: the node tries again.'
  if (image.includes('@') && /: not found|manifest unknown/i.test(said))
    return 'The registry does not have this digest; some delete it when its tag is rebuilt. Start a node that has the image, or run `shoal deploy SERVICE --pull` for what the tag names now, which may be a newer version. If you wrote the digest yourself, change it.'
  return 'Is its name right, with registry and tag? A private registry needs imagePullSecrets, or `docker login` and `shoal deploy --with-registry-auth`; `shoal image load` brings an image from a file.'
}

function waitingCause(looked: Looked, waiting: Waits): Cause | undefined {
  const {
    status: { name, image, lastState },
    events,
  } = looked
  const { reason = '', message } = waiting
  if (reason === 'CrashLoopBackOff') return crashOf(looked, lastState?.terminated)
  if (reason === 'RestartingAllContainers')
    return { level: 'waiting', what: 'All its containers are started anew, as a restart rule says', remedy: '' }
  if (imageReasons.has(reason)) {
    const said = newest(events, ['Failed'], /pull/)?.message ?? message
    const ofVolume = /^image "(.*?)" of (volume ".*?")/.exec(message ?? '')
    const wanted =
      ofVolume === null ? `The image ${image} of container ${name}` : `The image ${ofVolume[1]} of ${ofVolume[2]}`
    const remedy = pullRemedy(ofVolume?.[1] ?? image, said)
    return { level: 'broken', what: sentence(`${wanted} cannot be had`, said), remedy }
  }
  if (reason === 'CreateContainerConfigError' || reason === 'CreateContainerError' || reason === 'RunContainerError')
    return startCause(name, message)
  if (reason !== 'ContainerCreating' && reason !== 'PodInitializing' && reason !== '')
    return { level: 'broken', what: sentence(`Container ${name} waits`, reason, message), remedy: '' }
  const held = newest(events, [
    'FailedMount',
    'FailedAttachVolume',
    'FailedMapVolume',
    'FailedCreatePodSandBox',
    'FailedPrepareDynamicResources',
  ])?.message
  if (held === undefined && (message ?? '') === '') return undefined
  const level = held === undefined ? 'waiting' : 'broken'
  return {
    level,
    what: sentence('Its containers cannot be prepared', held ?? message),
    remedy: 'Provide what is missing; the Pod then starts by itself.',
  }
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
    if (isLoop && lastedMs(ended) < restartToldMs) return cause
    const what = `Container ${name} runs again, and was restarted ${Math.max(0, Math.round(runsMs / 1000))} s ago: ${probe ?? endOf(ended, spec)}`
    return { level: 'note', what, remedy: '' }
  }
  const failure = newest(events, ['Unhealthy'], /^Liveness probe failed/)
  const { periodSeconds = 10, failureThreshold = 3 } = spec?.livenessProbe ?? {}
  const isFresh = nowMs - msOf(failure?.lastTimestamp) < periodSeconds * failureThreshold * 1000
  if (failure?.message === undefined || !isFresh) return undefined
  return {
    level: 'note',
    what: `Container ${name} is restarted if this goes on: ${failure.message}`,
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
    return { level: 'waiting', container: name, what: `Container ${name} runs but is not ready: ${probe}`, ...advice }
  }
  if (ended !== undefined) return crashOf(looked, ended)
  const what = looked.isInit
    ? `Init container ${name} still runs, and the others wait for it`
    : `Container ${name} runs but is not ready yet`
  return { level: 'waiting', container: name, what, remedy: '' }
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
      return containerCause({ status: one, spec: own, isInit: areInit && !isSidecar, isLasting, events, nowMs }) ?? []
    })
  const first = causesOf(status?.initContainerStatuses, spec?.initContainers, true)
  // Containers behind one that holds them up say nothing of their own.
  const isHeld = status?.phase === 'Pending' && first.some(({ level }) => level !== 'note')
  const causes = isHeld ? first : [...first, ...causesOf(status?.containerStatuses, spec?.containers)]
  return causes.filter(({ what }, at) => causes.findIndex((one) => one.what === what) === at)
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
      return [
        { level: 'waiting', what: 'It is being deleted', remedy: 'Its containers have until their grace period ends.' },
      ]
    return [
      {
        level: 'waiting',
        what: `It is being deleted and waits for ${finalizers.join(', ')}`,
        remedy: 'Whatever put the finalizer there has to take it off.',
      },
    ]
  }
  if (phase === 'Succeeded') return []
  if (phase === 'Failed' && status.reason !== undefined) {
    const what = sentence(
      status.reason === 'Evicted' ? 'It was evicted' : `It failed (${status.reason})`,
      status.message,
    )
    return [
      {
        level: 'broken',
        what,
        remedy: 'A workload makes another one in its place; a Pod of its own does not come back.',
      },
    ]
  }
  const unplaced = conditions.find(({ type, status: is }) => type === 'PodScheduled' && is === 'False')
  if (unplaced !== undefined)
    return [
      {
        level: 'broken',
        what: sentence('No Node can take it', unplaced.message),
        remedy: placingRemedy(unplaced.message ?? ''),
      },
    ]
  if (spec?.nodeName === undefined)
    return [{ level: 'waiting', what: 'The scheduler has not looked at it yet', remedy: '' }]
  const causes = containerCauses(pod, events, nowMs)
  if (causes.some(({ level }) => level !== 'note')) return causes
  const unmet = conditions.find(
    ({ type, status: is, message = '' }) => type === 'Ready' && is !== 'True' && message !== '',
  )
  return unmet === undefined
    ? causes
    : [{ level: 'waiting', what: sentence('It is not ready', unmet.message), remedy: '' }, ...causes]
}
