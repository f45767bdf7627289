// Reads `deploy` of a service, with the older keys that say the same (Compose Specification, "Deploy").
import { isTimeZone, parseSchedule } from '../../../objects/cron.ts'
import type { Field } from '../field.ts'
import type { Deploy, Schedule } from '../types.ts'
import type { Reading } from './reading.ts'

/** How many GPUs the requests for devices ask for. */
function gpusOf(service: Field, { findings }: Reading): number {
  const own = service.get('gpus')
  const reserved = service.get('deploy').get('resources').get('reservations').get('devices').items()
  const requests = own.tree?.kind === 'scalar' ? [own, ...reserved] : [...own.items(), ...reserved]
  let gpus = 0
  for (const request of requests) {
    const isShort = request === own
    const count = isShort ? request : request.get('count')
    const capabilities = isShort ? [] : request.get('capabilities').texts()
    const isNvidia = isShort || (request.get('driver').text() ?? 'nvidia') === 'nvidia'
    const isAll = ['all', '-1', undefined].includes(count.text())
    if (!isNvidia || capabilities.includes('tpu'))
      findings.warn(request.origin, 'has no effect: only GPUs of NVIDIA can be reserved')
    else {
      if (isAll) findings.warn(request.origin, 'the container gets one GPU; give a count for more')
      gpus += isAll ? 1 : (count.count() ?? 1)
    }
  }
  return gpus
}

function restartOf(service: Field): Pick<Deploy, 'restart' | 'maxAttempts'> {
  const policy = service.get('deploy').get('restart_policy')
  const condition = policy.get('condition').oneOf('none', 'no', 'on-failure', 'any', 'always', 'unless-stopped')
  const older = service.get('restart')
  const [whole, word, attempts] =
    /^(|no|false|always|unless-stopped|on-failure)(?::(\d{1,9}))?$/.exec(older.text() ?? '') ?? []
  if (whole === undefined) throw older.mistake('must be one of no, always, on-failure, unless-stopped')
  const maxAttempts = policy.get('max_attempts').count() ?? (attempts === undefined ? undefined : Number(attempts))
  const said = condition ?? word ?? ''
  if (said === '') return { restart: undefined, maxAttempts }
  if (['no', 'none', 'false'].includes(said)) return { restart: 'no', maxAttempts }
  return { restart: said === 'on-failure' ? said : 'always', maxAttempts }
}

function modeOf(field: Field, { findings }: Reading): Deploy['mode'] {
  const mode = field.oneOf('replicated', 'global', 'replicated-job', 'global-job') ?? 'replicated'
  if (mode !== 'global-job') return mode
  findings.refuse(field.origin, 'Kubernetes has no job that runs once on every machine; use replicated-job or global')
  return 'replicated-job'
}

function scheduleOf(service: Field): Schedule | undefined {
  const schedule = service.get('x-shoal').get('schedule')
  const zone = service.get('x-shoal').get('timezone')
  const cron = schedule.text()
  if (cron === undefined) {
    if (zone.text() !== undefined) throw zone.mistake('needs x-shoal.schedule')
    return undefined
  }
  const timeZone = zone.text() ?? 'Etc/UTC'
  if (!isTimeZone(timeZone)) throw zone.mistake('must be a time zone such as Europe/Berlin')
  if (cron.includes('TZ')) throw schedule.mistake('cannot name a time zone; use x-shoal.timezone')
  const parsed = parseSchedule(cron, timeZone)
  if (!parsed.ok) throw schedule.mistake(`must be a cron schedule such as "0 3 * * *": ${parsed.message}`)
  if (service.get('deploy').get('mode').text() === 'global')
    throw schedule.mistake('cannot go together with deploy.mode: global')
  return { cron, timeZone }
}

/** `true` restarts a container as soon as it is unhealthy, and a duration once it has been so for that long. */
function maxUnhealthySecondsOf(service: Field): number | undefined {
  const field = service.get('x-shoal').get('restart_unhealthy')
  if (/^\d/.test(field.text() ?? '')) return field.seconds()
  return field.flag() === true ? 0 : undefined
}

/** The first that is given. Docker takes 0 for no limit. */
const amount = (...given: readonly (number | undefined)[]): number | undefined =>
  given.find((each) => each !== undefined && each > 0)

/** How many of a service run, where, with how much, and how they are replaced. */
export function readDeploy(service: Field, reading: Reading): Deploy {
  const deploy = service.get('deploy')
  const limits = deploy.get('resources').get('limits')
  const reservations = deploy.get('resources').get('reservations')
  const placement = deploy.get('placement')
  const update = deploy.get('update_config')
  const onFailure = update.get('failure_action')
  if ((onFailure.text() ?? 'rollback') !== 'rollback') {
    reading.findings.warn(onFailure.origin, 'has no effect: a deployment that does not get ready is taken back')
  }
  const scale = service.get('scale').count()
  return {
    mode: modeOf(deploy.get('mode'), reading),
    schedule: scheduleOf(service),
    replicas: deploy.get('replicas').count() ?? scale,
    limits: {
      cpus: amount(limits.get('cpus').fraction(), service.get('cpus').fraction()),
      memoryBytes: amount(limits.get('memory').bytes(), service.get('mem_limit').bytes()),
    },
    reservations: {
      cpus: amount(reservations.get('cpus').fraction()),
      memoryBytes: amount(reservations.get('memory').bytes(), service.get('mem_reservation').bytes()),
    },
    gpus: gpusOf(service, reading),
    constraints: placement.get('constraints').texts(),
    spreadOver: placement
      .get('preferences')
      .items()
      .map((item) => item.get('spread').requiredText()),
    maxReplicasPerNode: amount(placement.get('max_replicas_per_node').count()),
    order: update.get('order').oneOf('start-first', 'stop-first'),
    parallelism: update.get('parallelism').count(),
    delaySeconds: update.get('delay').seconds(),
    ...restartOf(service),
    maxUnhealthySeconds: maxUnhealthySecondsOf(service),
    endpointMode: deploy.get('endpoint_mode').oneOf('vip', 'dnsrr') ?? 'vip',
    labels: deploy.get('labels').record(),
  }
}
