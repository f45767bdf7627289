// Reads the services of a project: each by itself, and then what they say about each other (Compose Specification,
// "Services").
import { compareTexts } from '../../../../protocol/base/text-order.ts'
import type { Field } from '../field.ts'
import type { Dependency, Mount, Service } from '../types.ts'
import { readBuild, readDockerfile } from './build.ts'
import { readDeploy } from './deploy.ts'
import { readNetworking } from './network.ts'
import { readCommand, readEnvironment, readHealthcheck, readHook, readLabels } from './process.ts'
import { declared, type Reading } from './reading.ts'
import { inNetworkOf, networkLender } from './shared-network.ts'
import { readGrants, readMounts } from './storage.ts'

/** How long Docker waits between SIGTERM and SIGKILL. */
const defaultStopSeconds = 10

/** Whether `pid` or `ipc` asks for the machine's namespace. */
function sharesWithMachine(field: Field, { findings }: Reading): boolean {
  const mode = field.text() ?? 'private'
  if (!['host', 'private', 'shareable'].includes(mode))
    findings.warn(field.origin, 'has no effect: services do not share namespaces with each other')
  return mode === 'host'
}

function readService(name: string, field: Field, reading: Reading): Service {
  const build = readBuild(field.get('build'), reading)
  const image = field.get('image').text()
  if (build === undefined && image === undefined) throw field.mistake('needs an image or a build')
  const { text: dockerfile, facts } = readDockerfile(build, reading)
  return {
    at: field.at,
    name,
    image,
    build,
    dockerfile,
    copiedTo: facts.copiedTo,
    baseImage: facts.baseImage,
    pullPolicy: field.get('pull_policy').text(),
    platform: field.get('platform').text(),
    entrypoint: readCommand(field.get('entrypoint'), reading),
    command: readCommand(field.get('command'), reading),
    workingDir: field.get('working_dir').text(),
    environment: readEnvironment(field, reading),
    labels: readLabels(field, reading),
    annotations: field.get('annotations').record(),
    ...readNetworking(field, reading),
    imagePorts: facts.exposed,
    mounts: readMounts(field, facts, reading),
    volumesFrom: referencesIn(field.get('volumes_from')).map(({ service, suffix }) => ({
      service,
      readOnly: suffix === 'ro',
    })),
    configs: readGrants(field, 'configs', reading),
    secrets: readGrants(field, 'secrets', reading),
    ...readHealthcheck(field.get('healthcheck'), facts),
    dependsOn: [],
    restartsWith: field
      .get('depends_on')
      .entries()
      .filter(([, entry]) => entry.get('restart').flag() === true)
      .map(([other]) => other),
    deploy: readDeploy(field, reading),
    user: field.get('user').text(),
    groupAdd: field.get('group_add').texts(),
    capAdd: field.get('cap_add').texts(),
    capDrop: field.get('cap_drop').texts(),
    privileged: field.get('privileged').flag() ?? false,
    readOnly: field.get('read_only').flag() ?? false,
    securityOptions: field.get('security_opt').texts(),
    sysctls: field.get('sysctls').record(),
    runtime: field.get('runtime').text(),
    init: field.get('init').flag() ?? false,
    hostPid: sharesWithMachine(field.get('pid'), reading),
    hostIpc: sharesWithMachine(field.get('ipc'), reading),
    tty: field.get('tty').flag() ?? false,
    stdinOpen: field.get('stdin_open').flag() ?? false,
    stopSignal: field.get('stop_signal').text(),
    stopGraceSeconds: field.get('stop_grace_period').seconds() ?? defaultStopSeconds,
    postStart: readHook(field.get('post_start'), reading),
    preStop: readHook(field.get('pre_stop'), reading),
  }
}

/** An item of `links` or `volumes_from`: another service, and what follows the colon. */
interface Reference {
  readonly field: Field
  readonly service: string
  readonly suffix: string | undefined
}

function referencesIn(list: Field): readonly Reference[] {
  return list.items().map((field) => {
    const [service = '', suffix] = field.requiredText().split(':')
    if (service === 'container' && suffix !== undefined)
      throw field.mistake('only services of this project can be named, and no container of Docker')
    return { field, service, suffix }
  })
}

function dependenciesOf(
  field: Field,
  lender: string | undefined,
  active: ReadonlyMap<string, Field>,
  reading: Reading,
): readonly Dependency[] {
  const network = lender === undefined ? [] : [{ field: field.get('network_mode'), service: lender }]
  const implied = [...referencesIn(field.get('links')), ...referencesIn(field.get('volumes_from')), ...network].map(
    ({ field: entry, service }) => ({ entry, service, condition: 'service_started' as const, required: true }),
  )
  const written = field
    .get('depends_on')
    .entries()
    .map(([service, entry]) => {
      const condition = entry
        .get('condition')
        .oneOf('service_started', 'service_healthy', 'service_completed_successfully')
      return {
        entry,
        service,
        condition: condition ?? 'service_started',
        required: entry.get('required').flag() ?? true,
      }
    })
  const dependencies = new Map<string, Dependency>()
  for (const { entry, service, condition, required } of [...implied, ...written]) {
    declared(reading, 'services', service, entry)
    if (active.has(service)) dependencies.set(service, { service, condition, required })
    else if (required)
      throw entry.mistake(`"${service}" is in no active profile; add one of its profiles with --profile`)
  }
  return [...dependencies.values()].sort((a, b) => compareTexts(a.service, b.service))
}

/** The services, each after those that it depends on. Throws invalidProject for a circle. */
function inOrder(services: ReadonlyMap<string, Service>, active: ReadonlyMap<string, Field>): readonly Service[] {
  const ordered = new Set<Service>()
  const visit = (name: string, chain: readonly string[]): void => {
    const service = services.get(name)
    if (service === undefined || ordered.has(service)) return
    const field = active.get(name)?.get('depends_on')
    if (field !== undefined && chain.includes(name)) {
      throw field.mistake(`services wait for each other: ${[...chain.slice(chain.indexOf(name)), name].join(', ')}`)
    }
    for (const dependency of service.dependsOn) visit(dependency.service, [...chain, name])
    ordered.add(service)
  }
  for (const name of [...services.keys()].sort()) visit(name, [])
  return [...ordered]
}

/** The mounts of the services in `volumes_from`, and over them the service's own. */
function withBorrowed(
  service: Service,
  references: readonly Reference[],
  earlier: ReadonlyMap<string, Service>,
): readonly Mount[] {
  const borrowed = references.flatMap(({ service: lender, suffix }) => {
    const lent = (earlier.get(lender)?.mounts ?? []).filter(
      ({ type, isDevice }) => type !== 'tmpfs' && isDevice !== true,
    )
    return lent.map((mount) => ({
      ...mount,
      lender: mount.lender ?? lender,
      readOnly: mount.readOnly || suffix === 'ro',
    }))
  })
  return [...new Map([...borrowed, ...service.mounts].map((mount) => [mount.target, mount])).values()]
}

/** The active services, each after those that it depends on. */
export function readServices(
  active: ReadonlyMap<string, Field>,
  project: string,
  reading: Reading,
): readonly Service[] {
  const links = [...active.values()].flatMap((field) => referencesIn(field.get('links')))
  const services = new Map<string, Service>()
  const networkLenders = new Map<string, string>()
  for (const [name, field] of active) {
    const service = readService(name, field, reading)
    const lender = networkLender(field, active, project, reading)
    if (lender !== undefined) networkLenders.set(name, lender)
    const linked = links.flatMap((link) => (link.service === name ? (link.suffix ?? []) : []))
    services.set(name, {
      ...service,
      aliases: [...service.aliases, ...linked],
      dependsOn: dependenciesOf(field, lender, active, reading),
    })
  }
  const complete = new Map<string, Service>()
  for (const service of inOrder(services, active)) {
    const lenders = active.get(service.name)?.get('volumes_from')
    complete.set(service.name, {
      ...inNetworkOf(service, complete.get(networkLenders.get(service.name) ?? '')),
      mounts: withBorrowed(service, lenders === undefined ? [] : referencesIn(lenders), complete),
    })
  }
  return [...complete.values()]
}
