// A compose project once it is read: files merged, variables replaced, every short spelling written out, paths
// absolute, and the files that it names in memory. Names follow the Compose Specification. Nothing here speaks of
// Kubernetes.

/** Where something was written. Line 0 stands for the whole file, or for the command line. */
export interface Place {
  readonly file: string
  readonly line: number
}

/** Something that cannot be honoured, and where it was asked for. */
export interface Finding extends Place {
  /** Such as `services.web.ulimits`; empty if the finding is about the whole file. */
  readonly key: string
  /** The cause and, if there is one, the remedy. */
  readonly text: string
}

/** Where a key was written, and its whole name. */
export type Origin = Omit<Finding, 'text'>

/** What remembers where it was written. */
export interface Written {
  /** The origin of a key below this one; of its nearest parent if it was not written. */
  readonly at: (...path: readonly string[]) => Origin
}

/** What to read. */
export interface ReadOptions {
  /** The folder in which the command runs; absolute. */
  readonly folder: string
  /** Variables of the shell. They win over those of `.env`. */
  readonly environment: Readonly<Record<string, string | undefined>>
  /** `-f`. Without any: `COMPOSE_FILE`, else the usual names with their override file, else the Dockerfile. */
  readonly files?: readonly string[] | undefined
  /** `--env-file`, in place of `.env`. */
  readonly envFiles?: readonly string[] | undefined
  /** `--profile`. Without any: `COMPOSE_PROFILES`. */
  readonly profiles?: readonly string[] | undefined
  /** `--project-name`. Without it: `COMPOSE_PROJECT_NAME`, else `name` in the file, else the name of the folder. */
  readonly name?: string | undefined
}

/** How to build an image. */
export interface Build {
  /** An absolute path, or the URL of a repository. */
  readonly context: string
  /** An absolute path; within the repository if `context` is a URL. */
  readonly dockerfile: string
  /** The text of the Dockerfile, in place of `dockerfile`. */
  readonly dockerfileInline: string | undefined
  readonly target: string | undefined
  readonly args: Readonly<Record<string, string>>
  readonly labels: Readonly<Record<string, string>>
  /** Further contexts by name: absolute paths, URLs, or `service:NAME`. */
  readonly additionalContexts: Readonly<Record<string, string>>
  /** For `RUN --mount=type=secret`: each from a file or from a variable of the shell. */
  readonly secrets: readonly {
    readonly id: string
    readonly file?: string | undefined
    readonly variable?: string | undefined
  }[]
  readonly network: string | undefined
  /** Each as `host:address`. */
  readonly extraHosts: readonly string[]
  /** Each as `default` or `id=path`. */
  readonly ssh: readonly string[]
  /** Such as `linux/arm64`. Without any: those of the cluster. */
  readonly platforms?: readonly string[]
  readonly noCache: boolean
  readonly pull: boolean
}

/** A variable of a container. */
export interface Variable {
  readonly name: string
  readonly value: string
  /** Whether it came from the shell, `.env` or an `env_file`, where people keep what they do not commit. */
  readonly isFromOutside: boolean
}

export type Protocol = 'tcp' | 'udp' | 'sctp'

/** A port of a container. */
export interface ExposedPort {
  readonly target: number
  readonly protocol: Protocol
}

/** `x-shoal.allow`: the only clients that may connect. */
export interface Allowed {
  /** The LAN of the site in which the service runs. */
  readonly site: boolean
  /** In CIDR notation. */
  readonly ranges: readonly string[]
}

/** One port of `ports`; a range gives several. */
export interface Port extends ExposedPort, Written {
  /** Undefined: any free one. */
  readonly published: number | undefined
  /** Undefined: every address. */
  readonly hostIp: string | undefined
  readonly mode: 'ingress' | 'host'
  /** Its own limit, or else that of its service. Undefined: everybody may connect. */
  readonly allow?: Allowed | undefined
}

/** An entry of a service's `volumes` or `tmpfs`. */
export interface Mount extends Written {
  readonly type: 'volume' | 'bind' | 'tmpfs'
  /** The key of a volume, or an absolute path; undefined for an anonymous volume and a tmpfs. */
  readonly source: string | undefined
  readonly target: string
  readonly readOnly: boolean
  /** Whether a bound path is one of the cluster's machines, and not of the project. */
  readonly isOfMachine: boolean
  /** Whether it is an item of `devices`. */
  readonly isDevice?: boolean
  /** A bound path as the project names it wherever it lies: `./data`, `../data` or `~/data`. */
  readonly sourceName: string
  readonly createHostPath: boolean
  readonly propagation: string | undefined
  readonly noCopy: boolean
  readonly subpath: string | undefined
  readonly sizeBytes: number | undefined
  /** `x-shoal.data`: whether the container keeps data in a bound path. Undefined: judged by its name. */
  readonly isData: boolean | undefined
  /** `x-shoal.shared`: whether other projects are meant to write this folder too. */
  readonly isShared?: boolean | undefined
  /** `x-shoal.volume`: the key of the volume that takes the place of this path of the machine. */
  readonly volumeName?: string | undefined
  /** The service whose mount this is, if it came by `volumes_from`. */
  readonly lender?: string
}

/** An entry of a service's `configs` or `secrets`. */
export interface Grant extends Written {
  readonly source: string
  /** Absolute. */
  readonly target: string
  readonly mode: number | undefined
  /** Whether `uid` or `gid` give the file to another than root. */
  readonly hasOwner: boolean
}

export interface Healthcheck {
  /** The program and its arguments. */
  readonly command: readonly string[]
  readonly intervalSeconds: number
  readonly timeoutSeconds: number
  readonly retries: number
  readonly startPeriodSeconds: number
  readonly startIntervalSeconds: number | undefined
}

/** The settings of a healthcheck besides its command, as far as they are given. */
export type HealthcheckTimes = { readonly [Key in Exclude<keyof Healthcheck, 'command'>]?: number | undefined }

export type Condition = 'service_started' | 'service_healthy' | 'service_completed_successfully'

/** An entry of `depends_on`. */
export interface Dependency {
  readonly service: string
  readonly condition: Condition
  /** False: the service starts even if the condition is never met. */
  readonly required: boolean
}

export interface Amounts {
  readonly cpus: number | undefined
  readonly memoryBytes: number | undefined
}

/** `deploy`, with the older keys that mean the same, such as `mem_limit`, `scale` and `restart`. */
export interface Deploy {
  readonly schedule?: Schedule | undefined
  readonly mode: 'replicated' | 'global' | 'replicated-job'
  /** Undefined if the file does not say: one, and whoever scales it later is not overruled. */
  readonly replicas: number | undefined
  readonly limits: Amounts
  readonly reservations: Amounts
  readonly gpus: number
  readonly constraints: readonly string[]
  readonly spreadOver: readonly string[]
  readonly maxReplicasPerNode: number | undefined
  readonly order: 'start-first' | 'stop-first' | undefined
  readonly parallelism: number | undefined
  readonly delaySeconds: number | undefined
  /** Undefined if the file does not say. */
  readonly restart: 'no' | 'on-failure' | 'always' | undefined
  readonly maxAttempts: number | undefined
  /** `x-shoal.restart_unhealthy`: how long a container may be unhealthy. Undefined: it is never restarted for that. */
  readonly maxUnhealthySeconds?: number | undefined
  readonly endpointMode: 'vip' | 'dnsrr'
  readonly labels: Readonly<Record<string, string>>
}

/** `x-shoal.schedule` and `x-shoal.timezone` of a service. */
export interface Schedule {
  readonly cron: string
  readonly timeZone: string
}

/** `x-shoal` of a service: under which names it is on the web. */
export interface Site {
  readonly hosts: readonly string[]
  /** The path prefixes that it serves, if not all. */
  readonly paths?: readonly string[]
  readonly port: number | undefined
  /** `basic_auth`: the lines of an htpasswd file. */
  readonly users?: readonly string[]
  /** `redirect_www`: each host has a second name, with or without `www.`, that redirects to it. */
  readonly redirectsWww?: true
  /** For its Ingress. */
  readonly annotations?: Readonly<Record<string, string>>
}

export interface Service extends Written {
  readonly name: string
  readonly image: string | undefined
  readonly build: Build | undefined
  /** The text of the Dockerfile of `build`, if it is on this machine. */
  readonly dockerfile: string | undefined
  /** The paths in the image to which that Dockerfile copies sources. */
  readonly copiedTo: readonly string[]
  /** The image on which that Dockerfile builds, if it keeps that one's program. */
  readonly baseImage: string | undefined
  readonly pullPolicy: string | undefined
  readonly platform: string | undefined
  readonly entrypoint: readonly string[] | undefined
  readonly command: readonly string[] | undefined
  readonly workingDir: string | undefined
  /** Sorted by name, with those of `env_file`. */
  readonly environment: readonly Variable[]
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
  readonly ports: readonly Port[]
  readonly expose: readonly ExposedPort[]
  /** Those of EXPOSE in its Dockerfile. */
  readonly imagePorts: readonly ExposedPort[]
  readonly site: Site | undefined
  /** Who may reach its hosts. Undefined: everybody. */
  readonly allow?: Allowed | undefined
  /** The keys of its networks; empty if `networkMode` is set. */
  readonly networks: readonly string[]
  readonly networkMode: 'host' | 'none' | undefined
  /** The service whose network it uses. `networks` and `networkMode` are then those of that one. */
  readonly sidecar?: string | undefined
  /**
   * Further names by which others find it: aliases, `container_name`, `hostname`, and those of the `links` of others.
   */
  readonly aliases: readonly string[]
  readonly hostname: string | undefined
  readonly extraHosts: readonly { readonly name: string; readonly address: string }[]
  /** The names in `extra_hosts` that stand for `host-gateway`. */
  readonly hostGatewayNames: readonly string[]
  readonly fixedAddresses: readonly FixedAddress[]
  readonly dnsServers: readonly string[]
  readonly dnsSearch: readonly string[]
  readonly dnsOptions: readonly string[]
  readonly mounts: readonly Mount[]
  /** `volumes_from`. What the file mounts in those services is among `mounts` already. */
  readonly volumesFrom?: readonly { readonly service: string; readonly readOnly: boolean }[]
  readonly configs: readonly Grant[]
  readonly secrets: readonly Grant[]
  readonly healthcheck: Healthcheck | undefined
  /** What a `healthcheck` without a test changes of the image's. */
  readonly healthcheckTimes?: HealthcheckTimes | undefined
  /** Whether the file switches healthchecks off. */
  readonly isUnchecked: boolean
  readonly dependsOn: readonly Dependency[]
  /** The services of `depends_on` with `restart: true`. */
  readonly restartsWith: readonly string[]
  readonly deploy: Deploy
  readonly user: string | undefined
  readonly groupAdd: readonly string[]
  readonly capAdd: readonly string[]
  readonly capDrop: readonly string[]
  readonly privileged: boolean
  readonly readOnly: boolean
  readonly securityOptions: readonly string[]
  readonly sysctls: Readonly<Record<string, string>>
  readonly runtime: string | undefined
  readonly init: boolean
  readonly hostPid: boolean
  readonly hostIpc: boolean
  readonly tty: boolean
  readonly stdinOpen: boolean
  readonly stopSignal?: string | undefined
  readonly stopGraceSeconds: number
  readonly postStart: readonly string[] | undefined
  readonly preStop: readonly string[] | undefined
}

/** What a top-level volume, network, config or secret has. */
export interface Resource extends Written {
  /** `name`, else its key. */
  readonly name: string
  readonly external: boolean
}

export interface Volume extends Resource {
  /** Whether it has a `name`. Otherwise Docker puts the project's name before its key. */
  readonly hasOwnName?: boolean
  readonly driver: string | undefined
  readonly driverOptions: Readonly<Record<string, string>>
  /** `x-shoal.size`. */
  readonly sizeBytes: number | undefined
  /** `x-shoal.class`. */
  readonly storageClass: string | undefined
  /** `x-shoal.copies` and the keys beside it, as annotations of a claim. */
  readonly copySettings: Readonly<Record<string, string>>
}

export interface Network extends Resource {
  readonly internal: boolean
  /** Whether it has a `name`, by which other projects can join it. */
  readonly hasOwnName: boolean
}

/** An `ipv4_address` on one of the project's own networks. */
export interface FixedAddress {
  readonly origin: Origin
  readonly network: string
  readonly address: string
  /** Those of the network. */
  readonly subnets: readonly string[]
}

/** A top-level config or secret. */
export interface Content extends Resource {
  /** Undefined if it is external. */
  readonly file: ProjectFile | undefined
  /** Whether variables went into it. */
  readonly isFromOutside: boolean
}

/** A file of the project. */
export interface ProjectFile {
  /** Within the bound folder; empty if the file itself is bound. */
  readonly path: string
  readonly bytes: Uint8Array
  readonly mode: number
  /** Its user ID and mode on this machine, which Docker would show. */
  readonly local?: { readonly owner: number; readonly mode: number }
}

/** What lies at a bound path of the project. `large`: more than a ConfigMap takes. */
export type Bound =
  | { readonly kind: 'missing' }
  | {
      readonly kind: 'file' | 'folder'
      readonly files: readonly ProjectFile[]
      readonly hasLinksOrEmptyFolders?: boolean
    }
  | { readonly kind: 'large' | 'unreadable'; readonly reason: string; readonly isFolder: boolean }

export interface Project {
  readonly name: string
  /** Whether the name of a compose project was given, and is not just that of its folder. */
  readonly isNamed?: boolean
  /** Those that `x-shoal` defines for Traefik's labels, by name: options such as `basicauth.users`. */
  readonly middlewares?: ReadonlyMap<string, Readonly<Record<string, string>>>
  /** What it was made of. */
  readonly source: 'compose' | 'dockerfile' | 'image'
  /** Absolute; relative paths began here. */
  readonly folder: string
  /** The files that were merged, as messages name them. */
  readonly files: readonly string[]
  /** Those of the active profiles, each after those that it depends on. */
  readonly services: readonly Service[]
  /** Services that are still in the files, but in no active profile. An earlier deployment may have started them. */
  readonly inactiveServices: readonly Pick<Service, 'name' | 'networks'>[]
  /** Of volumes, networks, configs and secrets: those that the services use, by their keys. */
  readonly volumes: ReadonlyMap<string, Volume>
  readonly networks: ReadonlyMap<string, Network>
  readonly configs: ReadonlyMap<string, Content>
  readonly secrets: ReadonlyMap<string, Content>
  /** By absolute path. */
  readonly bound: ReadonlyMap<string, Bound>
  /** The user ID that owns the folder. */
  readonly owner?: number | undefined
  /** Of reading. The conversion reports them among its own. */
  readonly warnings: readonly Finding[]
  readonly refusals: readonly Finding[]
}
