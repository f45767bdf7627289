// What the conversion of a project into Kubernetes objects takes and gives. The steps, in the order in which a command
// takes them:
//
//   readProject(options) or imageProject(image, name)   ../compose/project.ts
//   convert(project, options)                           convert.ts, without images: refuses before anything is built
//   convert(project, { ...options, images })            with the references of what `builds` asked for
//
// The same project and options give the same objects, byte for byte.
import type { ImageConfig } from '../../images/model/config.ts'
import type { DaemonSet, Deployment } from '../../objects/generated/apps-v1.ts'
import type { CronJob, Job } from '../../objects/generated/batch-v1.ts'
import type { ConfigMap, Namespace, PersistentVolumeClaim, Secret, Service } from '../../objects/generated/core-v1.ts'
import type { Ingress, NetworkPolicy } from '../../objects/generated/networking-v1.ts'
import type { Allowed, Build, Dependency, Finding, Protocol } from '../compose/types.ts'

export { managerLabel, projectLabel, serviceLabel } from '../../objects/pods/projects.ts'

/** Why a service does not get the settings of docker/network-settings.ts yet. */
export type Postponement = 'unchanged' | 'olderNodes'

/** What the command line and the cluster add to a project. */
export interface ConvertOptions {
  /**
   * References that take the place of a service's image, by the service's name. A built service without one gets a name
   * that no registry has.
   */
  readonly images?: ReadonlyMap<string, string> | undefined
  /** The processors for which each of `images` was built, as in the label `kubernetes.io/arch`. */
  readonly architectures?: ReadonlyMap<string, readonly string[]> | undefined
  /** The configuration of each service's image, as far as it is known. */
  readonly imageConfigs?: ReadonlyMap<string, ImageConfig> | undefined
  /** The Secret with which a service's image is pulled, if it needs a login. */
  readonly pullSecrets?: ReadonlyMap<string, string> | undefined
  /** `--host`, each as `HOST` or `SERVICE=HOST`. They take the place of that service's `x-shoal.host`. */
  readonly hosts?: readonly string[] | undefined
  /**
   * For each host that the project serves now, the `serviceLabel` of its service. A `--host` that names none leaves it
   * there.
   */
  readonly served?: ReadonlyMap<string, string> | undefined
  /**
   * `--port`: the port of the container behind `hosts`. Without a host, an image or a Dockerfile alone publishes it.
   */
  readonly port?: number | undefined
  /** `--env`, for every service. They lie in Secrets. */
  readonly environment?: Readonly<Record<string, string>> | undefined
  /** Names of the claims that the namespace has, if the cluster was asked. A bound folder that has one keeps it. */
  readonly claims?: ReadonlySet<string> | undefined
  /** The project's objects in the cluster, if it was asked. */
  readonly live?: readonly ProjectObject[] | undefined
  /** The folders that other projects write, if the cluster was asked. */
  readonly otherWriters?: readonly FolderWriter[] | undefined
  /** The services that do not get `dns`, `host-gateway` and unsafe sysctls yet, if the cluster was asked. */
  readonly postponed?: ReadonlyMap<string, Postponement> | undefined
  /** The hosts in labels for a proxy that are served, each with its limit, if it has one. Undefined: all, to all. */
  readonly routes?: ReadonlyMap<string, Allowed | undefined> | undefined
  /** The Services of other projects, if the cluster was asked. Labels may use their middlewares. */
  readonly otherServices?: readonly Service[] | undefined
  /** The services that are to be deployed, if not all. */
  readonly selected?: readonly string[] | undefined
}

/** A service that writes a folder of a machine or of an NFS server. */
export interface FolderWriter {
  readonly namespace: string
  readonly service: string
  readonly image: string
  /** An absolute path, or `SERVER:PATH`. */
  readonly folder: string
  /** Where the container has it. */
  readonly target: string
  /** Undefined: it may be any. */
  readonly machine: string | undefined
}

/** An object with the two fields that say what it is. */
export type Typed<Kind extends string, Shape> = Shape & {
  readonly apiVersion: string
  readonly kind: Kind
  readonly metadata: { readonly name: string }
}

/**
 * What runs a service. The name of a Job ends with a hash of its spec: a changed one is a new Job, an unchanged one
 * does not run again.
 */
export type WorkloadObject =
  | Typed<'Deployment', Deployment>
  | Typed<'DaemonSet', DaemonSet>
  | Typed<'Job', Job>
  | Typed<'CronJob', CronJob>

/**
 * ConfigMaps and Secrets are immutable, and their names end with a hash of their content: earlier revisions need the
 * earlier ones.
 */
export type ProjectObject =
  | WorkloadObject
  | Typed<'Namespace', Namespace>
  | Typed<'PersistentVolumeClaim', PersistentVolumeClaim>
  | Typed<'ConfigMap', ConfigMap>
  | Typed<'Secret', Secret>
  | Typed<'NetworkPolicy', NetworkPolicy>
  | Typed<'Service', Service>
  | Typed<'Ingress', Ingress>

/** A service of the project, and what must hold before its object is applied. No Pod waits by itself. */
export interface Workload {
  /** As the file spells it. */
  readonly service: string
  /** As a DNS label: the name of its container, and the value of `serviceLabel`. */
  readonly name: string
  /** The services in its network, which its Pod runs too. */
  readonly members?: readonly string[]
  /** It is also among `Conversion.objects`. */
  readonly object: WorkloadObject
  /** Each names the `service` of an earlier workload. */
  readonly dependsOn: readonly Dependency[]
  /** How long its healthcheck lets it take to start. */
  readonly startSeconds: number
  /** Shown if its container runs and does not get ready. */
  readonly readinessRule?: Finding | undefined
}

/** An image to build. Services that are built alike share one. */
export interface WantedBuild extends Build {
  /**
   * The keys under which `ConvertOptions.images` wants the result: names of services, or one for files that an image
   * carries.
   */
  readonly services: readonly string[]
  /** Such as `linux/amd64`, if the services run on no other. */
  readonly platform: string | undefined
}

/** An image that is not built. */
export interface WantedImage {
  readonly image: string
  readonly services: readonly string[]
}

/** A host that an Ingress serves. */
export interface ServedHost {
  readonly host: string
  readonly service: string
  /** The name of the Ingress. */
  readonly ingress: string
}

/** A port that is open on machines of the cluster. */
export interface PublishedPort {
  readonly service: string
  readonly protocol: Protocol
  readonly target: number
  /** Undefined: the cluster picks a node port, which the Service `through` then shows. */
  readonly port: number | undefined
  /** The Service that opens it on every peer. Undefined: it is open only on the machine that runs the Pod. */
  readonly through: string | undefined
  /** The one address at which it is open, such as 127.0.0.1. */
  readonly address: string | undefined
}

export interface Conversion {
  readonly namespace: string
  /** The value of `projectLabel`. */
  readonly project: string
  /** In the order in which to apply them: the Namespace first, the workloads last. */
  readonly objects: readonly ProjectObject[]
  /** Each after those that it depends on. */
  readonly workloads: readonly Workload[]
  /** Values of `serviceLabel` of the services in no active profile. They have not left the file. */
  readonly inactive: readonly string[]
  readonly builds: readonly WantedBuild[]
  readonly images: readonly WantedImage[]
  readonly hosts: readonly ServedHost[]
  readonly ports: readonly PublishedPort[]
  /** Sorted by file and line. `findingText` of ../compose/errors.ts makes a line of each. */
  readonly warnings: readonly Finding[]
  /** Further warnings for a cluster that does not know the annotations for Docker's defaults. */
  readonly ignoredByOlderNodes?: readonly Finding[]
  /** How new services differ from Docker, besides the warnings. */
  readonly notes?: readonly Finding[]
}
