// Decides which services get Docker's defaults, and writes the annotations that ask a node for them. Pure.
import {
  dockerDefaultsAnnotation,
  dockerResolverAddress,
  hasDockerDefaults,
  privateFilesOwnerAnnotation,
  signalNumber,
  stopSignalAnnotation,
} from '../../../objects/docker/annotations.ts'
import type { Origin, Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { liveTemplates } from '../live.ts'
import { mentions } from '../mentions.ts'
import type { Mounting } from '../storage/types.ts'
import { privateFilesOwnerOf } from './files.ts'

/** An annotation, and the setting that needs it. */
interface Request {
  readonly annotations: Readonly<Record<string, string>>
  readonly subject: string
  readonly origin: Origin
}

/**
 * False for a service that runs without them and would restart only for their sake. Such a service also gets its
 * image's configuration only when it restarts anyway (../../registries/pinning.ts).
 */
export function getsDockerDefaults({ name }: Service, { options }: Converting): boolean {
  const templates = liveTemplates(options.live, name)
  return templates.length === 0 || templates.some(hasDockerDefaults) || options.imageConfigs?.has(name) === true
}

function stopSignalRequests(service: Service, { findings }: Converting): readonly Request[] {
  const { stopSignal, runtime = 'runc' } = service
  if (stopSignal === undefined) return []
  const origin = service.at('stop_signal')
  if (signalNumber(stopSignal) !== undefined && runtime === 'runc')
    return [{ annotations: { [stopSignalAnnotation]: stopSignal }, subject: stopSignal, origin }]
  const cause = runtime === 'runc' ? `${stopSignal} is not a signal` : `the runtime is ${runtime}`
  findings.warn(origin, `has no effect, because ${cause}: the container gets the image's STOPSIGNAL, or SIGTERM`)
  return []
}

function requestsOf(service: Service, mountings: readonly Mounting[], converting: Converting): readonly Request[] {
  const requests = [...stopSignalRequests(service, converting)]
  const owner = privateFilesOwnerOf(service, mountings, converting)
  if (owner !== undefined) {
    const annotations = { [privateFilesOwnerAnnotation]: String(owner.user) }
    requests.push({ annotations, subject: `read access for user ${owner.user}`, origin: owner.origin })
  }
  if (service.networkMode === undefined && mentions(service, dockerResolverAddress, converting.project))
    requests.push({ annotations: {}, subject: `the resolver at ${dockerResolverAddress}`, origin: service.at() })
  return requests
}

/** The annotations of the service's Pods. Warns of settings that depend on them and do not take effect yet. */
export function dockerAnnotations(
  service: Service,
  mountings: readonly Mounting[],
  converting: Converting,
): Readonly<Record<string, string>> {
  const { findings, onOlderNodes } = converting
  const requests = requestsOf(service, mountings, converting)
  const isApplied = getsDockerDefaults(service, converting)
  for (const { origin, subject } of requests) {
    onOlderNodes.warn(origin, `${subject} needs a newer version than this cluster runs; see \`shoal upgrade\``)
    if (!isApplied && !converting.awaitsImages)
      findings.warn(origin, `${subject} takes effect once the service changes or is deployed with --pull`)
  }
  if (!isApplied) return {}
  const requested = requests.flatMap(({ annotations }) => Object.entries(annotations))
  return { [dockerDefaultsAnnotation]: 'true', ...Object.fromEntries(requested) }
}
