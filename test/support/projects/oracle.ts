// `docker-compose config` as the oracle for reading: its answer and our project, each brought into the same plain
// shape.
import { spawnSync } from 'node:child_process'
import { posix } from 'node:path'
import type { Project, ReadOptions, Service } from '../../../node/deploy/compose/types.ts'
import { parseDuration } from '../../../node/deploy/compose/values.ts'

type Texts = Record<string, string>
type Amounts = { cpus?: number; memory?: string }
type Grant = { source: string; target?: string; mode?: string }

interface TheirService {
  image?: string
  build?: { context: string; dockerfile?: string; target?: string; args?: Record<string, string | null> }
  command?: string[] | null
  entrypoint?: string[] | null
  environment?: Record<string, string | null>
  labels?: Texts
  ports?: { target: number; published?: string; protocol?: string; host_ip?: string; mode?: string }[]
  volumes?: {
    type: string
    source?: string
    target: string
    read_only?: boolean
    volume?: { nocopy?: boolean; subpath?: string }
  }[]
  configs?: Grant[]
  secrets?: Grant[]
  networks?: Record<string, { aliases?: string[] } | null>
  network_mode?: string
  depends_on?: Record<string, { condition: string; required: boolean }>
  healthcheck?: { test?: string[]; interval?: string; retries?: number; disable?: boolean }
  deploy?: {
    replicas?: number
    resources?: { limits?: Amounts; reservations?: Amounts }
    placement?: { constraints?: string[] }
  }
  scale?: number
  cpus?: number
  mem_limit?: string
  mem_reservation?: string
  user?: string
  working_dir?: string
  cap_add?: string[]
  cap_drop?: string[]
  read_only?: boolean
  privileged?: boolean
  sysctls?: Texts
  extra_hosts?: string[]
}

/** A project in the shape that is compared. */
export interface Summary {
  readonly name: string
  readonly services: Record<string, unknown>
}

const plain = <T>(value: T): T => JSON.parse(JSON.stringify(value))
const present = (record: Record<string, string | null> = {}): Texts =>
  Object.fromEntries(Object.entries(record).flatMap(([key, value]) => (value === null ? [] : [[key, value]])))
const number = (text: string | number | undefined): number | undefined => Number(text) || undefined

function theirHealthcheck({
  healthcheck: { test = ['NONE'], interval = '30s', retries = 3, disable = false } = {},
}: TheirService): unknown {
  const [form, ...words] = test
  return form === 'NONE' || disable
    ? undefined
    : [form === 'CMD' ? words : ['/bin/sh', '-c', ...words], parseDuration(interval), retries]
}

function theirs(service: TheirService, active: readonly string[]): unknown {
  const { build, deploy: { replicas, resources, placement } = {} } = service
  const grants = (list: readonly Grant[] = [], folder: string): unknown =>
    list.map(({ source, target = source, mode }) => [
      source,
      posix.resolve(folder, target),
      mode === undefined ? null : Number.parseInt(mode, 8),
    ])
  return {
    image: service.image,
    build: build && [
      build.context,
      posix.resolve(build.context, build.dockerfile ?? 'Dockerfile'),
      build.target,
      present(build.args),
    ],
    command: service.command ?? undefined,
    entrypoint: service.entrypoint ?? undefined,
    environment: present(service.environment),
    labels: service.labels ?? {},
    ports: (service.ports ?? []).map(({ host_ip: address = '', published = '', target, protocol, mode }) => [
      address.replace(/^(0\.0\.0\.0|::)$/, ''),
      number(published.split('-')[0]),
      target,
      protocol,
      mode,
    ]),
    mounts: (service.volumes ?? [])
      .map(({ type, source, target, read_only: readOnly = false, volume }) =>
        [
          type,
          type === 'bind' ? posix.resolve(source ?? '') : source,
          posix.resolve('/', target),
          readOnly,
          volume?.nocopy ?? false,
          volume?.subpath,
        ].join(' '),
      )
      .sort(),
    configs: grants(service.configs, '/'),
    secrets: grants(service.secrets, '/run/secrets'),
    networks:
      service.network_mode === 'host' || service.network_mode === 'none'
        ? []
        : Object.keys(service.networks ?? { default: null }).sort(),
    dependsOn: Object.entries(service.depends_on ?? {})
      .filter(([name]) => active.includes(name))
      .map(([name, { condition, required }]) => [name, condition, required])
      .sort(),
    healthcheck: theirHealthcheck(service),
    replicas: replicas ?? service.scale,
    limits: [number(resources?.limits?.cpus ?? service.cpus), number(resources?.limits?.memory ?? service.mem_limit)],
    reservations: [
      number(resources?.reservations?.cpus),
      number(resources?.reservations?.memory ?? service.mem_reservation),
    ],
    constraints: placement?.constraints ?? [],
    process: [
      service.user,
      service.working_dir,
      service.cap_add ?? [],
      service.cap_drop ?? [],
      service.read_only ?? false,
      service.privileged ?? false,
    ],
    sysctls: service.sysctls ?? {},
    extraHosts: (service.extra_hosts ?? []).filter((entry) => !entry.endsWith('host-gateway')).sort(),
  }
}

function ours(service: Service): unknown {
  const { build, healthcheck, deploy } = service
  // The oracle does not look into Dockerfiles, and keeps `tmpfs`, `shm_size` and `volumes_from` apart.
  const mounts = service.mounts.filter((mount) => mount.at().key.endsWith('.volumes') && mount.lender === undefined)
  const isOfDockerfile =
    service.dockerfile?.includes('HEALTHCHECK') === true && service.at('healthcheck').line === service.at().line
  return {
    image: service.image,
    build: build && [build.context, build.dockerfile, build.target, build.args],
    command: service.command,
    entrypoint: service.entrypoint,
    environment: Object.fromEntries(service.environment.map(({ name, value }) => [name, value])),
    labels: service.labels,
    ports: service.ports.map(({ hostIp = '', published, target, protocol, mode }) => [
      hostIp,
      published,
      target,
      protocol,
      mode,
    ]),
    mounts: mounts
      .map(({ type, source, target, readOnly, noCopy, subpath }) =>
        [type, source, target, readOnly, noCopy, subpath].join(' '),
      )
      .sort(),
    configs: service.configs.map(({ source, target, mode }) => [source, target, mode]),
    secrets: service.secrets.map(({ source, target, mode }) => [source, target, mode]),
    networks: service.networks,
    dependsOn: service.dependsOn.map(({ service: name, condition, required }) => [name, condition, required]).sort(),
    healthcheck:
      healthcheck !== undefined && !isOfDockerfile
        ? [healthcheck.command, healthcheck.intervalSeconds, healthcheck.retries]
        : undefined,
    replicas: deploy.replicas,
    limits: [deploy.limits.cpus, deploy.limits.memoryBytes],
    reservations: [deploy.reservations.cpus, deploy.reservations.memoryBytes],
    constraints: deploy.constraints,
    process: [service.user, service.workingDir, service.capAdd, service.capDrop, service.readOnly, service.privileged],
    sysctls: service.sysctls,
    extraHosts: service.extraHosts.map(({ name, address }) => `${name}=${address}`).sort(),
  }
}

/** Our reading of a project. */
export function summaryOf({ name, services }: Project): Summary {
  return plain({ name, services: Object.fromEntries(services.map((service) => [service.name, ours(service)])) })
}

/** The oracle's reading, or its words if it refuses the project. It needs no Docker. */
export function askOracle(
  program: string,
  { folder, environment, files = [], envFiles = [], profiles = [], name }: ReadOptions,
): Summary | string {
  const flags = [
    ...files.flatMap((file) => ['--file', file]),
    ...envFiles.flatMap((file) => ['--env-file', file]),
    ...profiles.flatMap((profile) => ['--profile', profile]),
    ...(name === undefined ? [] : ['--project-name', name]),
  ]
  const { status, stdout, stderr } = spawnSync(program, [...flags, 'config', '--format', 'json'], {
    cwd: folder,
    env: environment,
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
  })
  if (status !== 0) return stderr.trim().split('\n').at(-1) ?? ''
  // Its answer is a compose file again, in which a dollar sign is written twice.
  const config: { name: string; services: Record<string, TheirService> } = JSON.parse(stdout.replaceAll('$$', '$'))
  const active = Object.keys(config.services)
  return plain({
    name: config.name,
    services: Object.fromEntries(
      Object.entries(config.services).map(([key, service]) => [key, theirs(service, active)]),
    ),
  })
}
