// What all parts of one conversion share: the project, the findings, and the objects that workloads refer to.
import type { ObjectMeta } from '../../objects/generated/meta-v1.ts'
import { labelValueErrors } from '../../objects/names.ts'
import { Findings } from '../compose/findings.ts'
import type { Origin, Project, Service } from '../compose/types.ts'
import { namespaceOf, objectName, unlessBlank } from './names.ts'
import {
  type ConvertOptions,
  managerLabel,
  projectLabel,
  type ProjectObject,
  serviceLabel,
  type WantedBuild,
} from './types.ts'

type Texts = Readonly<Record<string, string>>

/** The origin of what a flag of the command asked for. */
export const flagOrigin = (flag: string): Origin => ({ file: flag, line: 0, key: '' })

export class Converting {
  readonly project: Project
  readonly options: ConvertOptions
  readonly findings: Findings
  readonly namespace: string
  /** The value of `projectLabel`. */
  readonly name: string
  /** Images that carry files of the project, by their key in `ConvertOptions.images`. */
  readonly carriers = new Map<string, WantedBuild>()
  /** See `Conversion.ignoredByOlderNodes`. */
  readonly onOlderNodes = new Findings()
  readonly #objects = new Map<string, ProjectObject>()

  constructor(project: Project, options: ConvertOptions) {
    this.project = project
    this.options = options
    this.findings = new Findings(project.warnings, project.refusals)
    this.name = labelValueErrors(project.name).length === 0 ? project.name : objectName(project.name)
    this.namespace = namespaceOf(project.name)
  }

  get objects(): readonly ProjectObject[] {
    return [...this.#objects.values()]
  }

  /** Whether a deployment will convert the project again once it has read the images. */
  get awaitsImages(): boolean {
    return this.options.live !== undefined && this.options.imageConfigs === undefined
  }

  /** Adds an object once. Two different ones with the same name are refused at `origin`. */
  add(object: ProjectObject, origin: Origin): void {
    const key = `${object.kind} ${object.metadata.name}`
    const isOther = this.#objects.has(key) && JSON.stringify(this.#objects.get(key)) !== JSON.stringify(object)
    if (isOther)
      this.findings.refuse(origin, `something else of the project is the ${key} already; choose another name`)
    else this.#objects.set(key, object)
  }

  /** What selects the Pods of a service. One with a sidecar runs in the sidecar's. */
  selector({ name, sidecar }: Service): Texts {
    return { [projectLabel]: this.name, [serviceLabel]: objectName(sidecar ?? name) }
  }

  /** The labels of what belongs to a service, or to the whole project. */
  labels(service?: Service): Texts {
    const own: Texts = service === undefined ? {} : { [serviceLabel]: objectName(service.name) }
    return { [managerLabel]: 'shoal', [projectLabel]: this.name, ...own }
  }

  metadata(name: string, service?: Service, annotations: Texts = {}): ObjectMeta & { readonly name: string } {
    return { name, namespace: this.namespace, labels: this.labels(service), annotations: unlessBlank(annotations) }
  }
}
