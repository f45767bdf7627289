// Names what differs from Docker although the file asks for nothing unsupported. These differences concern nearly every
// project, so each is told once, at the first line that it concerns, and only for services that are new. Pure.
import type { Finding, Origin, Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { objectName } from '../names.ts'
import { tunnelOf } from '../sidecars/merging.ts'
import type { Storage } from '../storage/mounts.ts'
import { serviceLabel } from '../types.ts'
import { permissionNote } from './files.ts'

/** What was decided about a service. */
interface Planned {
  readonly service: Service
  readonly storage: Storage
  readonly isJob: boolean
}

type Note = readonly [origin: Origin | false | undefined, text: string | undefined]

function processNotes({ service, isJob }: Planned): readonly Note[] {
  if (isJob) return []
  const isAlwaysRestarted = service.deploy.restart === 'always'
  return [
    [service.at(), 'a restarted container loses the files outside its volumes'],
    [
      !isAlwaysRestarted && service.at('restart'),
      'the container restarts whenever it exits, as with `restart: always`',
    ],
    [service.healthcheck !== undefined && service.at('healthcheck'), 'an unhealthy container receives no connections'],
  ]
}

function networkNotes({ service, isJob }: Planned, { project }: Converting): readonly Note[] {
  const { replicas = 1, endpointMode } = service.deploy
  const sidecar = project.services.find(({ name }) => name === service.sidecar)
  const asksNode = sidecar !== undefined && tunnelOf(sidecar) !== undefined && sidecar.dnsServers.length === 0
  return [
    [sidecar && service.at('network_mode'), 'a change to one service replaces all containers that share its network'],
    [
      asksNode && service.at('network_mode'),
      `the node looks up names outside any tunnel, unless ${sidecar?.name} has \`dns\` or brings a DNS server`,
    ],
    [
      replicas > 1 && endpointMode === 'vip' && !isJob && service.at('deploy', 'replicas'),
      'the name resolves to one address for all replicas; `deploy.endpoint_mode: dnsrr` gives one for each',
    ],
    [
      project.networks.size > 1 && service.at('networks'),
      'the names of services on other networks resolve, although connections to them are blocked',
    ],
    [
      service.fixedAddresses[0]?.origin,
      'only the project reaches this address, and the container listens at and connects from another address',
    ],
    [
      service.networkMode === 'none' && service.at('network_mode'),
      'the container has a network interface, on which connections are blocked',
    ],
  ]
}

function storageNotes({ service, storage }: Planned, { project }: Converting): readonly Note[] {
  const tmpfs = service.mounts.find(({ type }) => type === 'tmpfs')
  const volume = service.mounts.find(({ type }) => type === 'volume')
  const incomplete = service.mounts.find(({ source = '', target }) => {
    const bound = project.bound.get(source)
    const isData = storage.mountings.some((each) => each.target === target && each.backing.kind === 'claim')
    return !isData && bound?.kind === 'folder' && bound.hasLinksOrEmptyFolders === true
  })
  return [
    [tmpfs?.at(), 'a tmpfs is mounted without noexec, and keeps its files when the container restarts'],
    [volume?.at(), 'every user may write to a new volume, unless the image has a folder at its path'],
    [incomplete?.at(), 'empty folders and links that lead outside are left out; other links become copies'],
    ...storage.mountings.map((mounting): Note => [mounting.origin, permissionNote(mounting)]),
  ]
}

/** The differences from Docker, by line. */
export function dockerNotes(plans: readonly Planned[], converting: Converting): readonly Finding[] {
  const { project, options } = converting
  if (project.source !== 'compose') return []
  const deployed = new Set(options.live?.map(({ metadata }) => metadata.labels?.[serviceLabel]))
  const notes = plans
    .filter(({ service: { name } }) => !deployed.has(objectName(name)) && (options.selected?.includes(name) ?? true))
    .flatMap((plan) => [...processNotes(plan), ...networkNotes(plan, converting), ...storageNotes(plan, converting)])
    .flatMap(([origin, text]) => {
      if (origin === undefined || origin === false || text === undefined) return []
      return [{ file: origin.file, line: origin.line, key: origin.key, text: `unlike in Docker, ${text}` }]
    })
    .toSorted((a, b) => a.line - b.line)
  return [...Map.groupBy(notes, ({ text }) => text).values()].flatMap((same) => same.slice(0, 1))
}
