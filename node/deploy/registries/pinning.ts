// Chooses the image of each service for one deployment. A service keeps its digest until the user asks for a newer one.
// A service that runs without a digest, or without its image's configuration, gets them only when it restarts anyway.
import { Slots } from '../../base/slots.ts'
import { pods } from '../../client/resource-types.ts'
import type { ImageConfig } from '../../images/model/config.ts'
import { repositoryOf } from '../../objects/images/names.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { Project, Service } from '../compose/types.ts'
import { convert } from '../convert/convert.ts'
import { imagesOf, pullPolicyOf } from '../convert/images.ts'
import { hostOf } from '../convert/sidecars/groups.ts'
import type { ConvertOptions, ProjectObject } from '../convert/types.ts'
import type { Session } from '../rollout/session.ts'
import { deployedImage, isPinOf, newImageVolumes, pinnedImage, unchangedServices } from './deployed.ts'
import { pullFailed } from './errors.ts'
import { imagesAtOnce } from './limits.ts'
import { postponedServices } from './postponing.ts'
import { type ImageQuery, noLookups, type Resolution, type ResolvedImage } from './resolver.ts'

/** One deployment. */
export interface PinningOrder {
  readonly project: Project
  /** With the references and configurations of the images that were sent to the cluster. */
  readonly options: ConvertOptions
  /** `--pull`. */
  readonly pullsAll: boolean
  /** `--with-registry-auth`. */
  readonly renewsLogins: boolean
  /** `--diff`. */
  readonly isPreview: boolean
}

/** What choosing images uses of the command. */
export interface PinningDeps {
  readonly session: Session
  readonly resolve: (query: ImageQuery) => Promise<Resolution>
  readonly warn: (line: string) => void
}

/** A VOLUME of an image, for which a running service has no volume yet. */
export interface NewVolume {
  readonly service: string
  readonly target: string
  /** False if the service is left as it is. */
  readonly isAdded: boolean
}

/** The options for the final conversion. */
export interface Pinned {
  readonly options: ConvertOptions
  readonly newVolumes: readonly NewVolume[]
}

type ByService = ReadonlyMap<string, ResolvedImage>

function withImages(options: ConvertOptions, images: ByService): ConvertOptions {
  const column = <T>(read: (image: ResolvedImage) => T | undefined): ReadonlyMap<string, T> => {
    const values = new Map<string, T>()
    for (const [service, image] of images) {
      const value = read(image)
      if (value !== undefined) values.set(service, value)
    }
    return values
  }
  return {
    ...options,
    images: new Map([...(options.images ?? []), ...column(({ reference }) => reference)]),
    imageConfigs: column(({ config }) => config),
    pullSecrets: column(({ pullSecret }) => pullSecret),
  }
}

class Pinning {
  readonly #deps: PinningDeps
  readonly #order: PinningOrder
  readonly #live: readonly ProjectObject[]
  readonly #pods: readonly Pod[]
  /** By service: the name of its image, unless that is built or sent. */
  readonly #names = new Map<string, string>()
  /** Services that share an image share one lookup, so that a push meanwhile cannot give them different digests. */
  readonly #lookups = new Map<string, Promise<Resolution>>()
  readonly #slots = new Slots(imagesAtOnce)

  constructor(deps: PinningDeps, order: PinningOrder, running: readonly Pod[]) {
    this.#deps = deps
    this.#order = order
    this.#live = order.options.live ?? []
    this.#pods = running
    for (const { image, services } of imagesOf(order.project)) {
      for (const service of services) if (order.options.images?.has(service) !== true) this.#names.set(service, image)
    }
  }

  async run(): Promise<Pinned> {
    const { project, options: given, pullsAll } = this.#order
    const isSelected = (name: string): boolean => given.selected?.includes(name) ?? true
    const selected = project.services.filter(({ name }) => isSelected(name))
    const before: ByService = new Map(project.services.map(({ name }) => [name, this.#asDeployed(name)]))
    const isPulled = (name: string): boolean => pullsAll && isSelected(name)
    const postponed = await postponedServices(this.#deps.session, project, withImages(given, before), isPulled)
    const options = { ...given, postponed }
    const unchanged = await this.#unchanged(selected, withImages(options, before))
    const found = await Promise.all(
      selected.map(async (service) => ({ service, image: await this.#find(service, unchanged.has(service.name)) })),
    )
    const adopted = found.filter(({ service, image }) => !unchanged.has(service.name) || this.#isWanted(service, image))
    const optionsWith = (some: typeof found): ConvertOptions =>
      withImages(options, new Map([...before, ...some.map(({ service, image }) => [service.name, image] as const)]))
    const { workloads } = convert(project, optionsWith(found))
    const newVolumes = found.flatMap((entry) =>
      workloads
        .filter(({ service }) => service === hostOf(entry.service))
        .flatMap(({ object }) => newImageVolumes(entry.service, object, this.#live))
        .map((target) => ({ service: entry.service.name, target, isAdded: adopted.includes(entry) })),
    )
    return { options: optionsWith(adopted), newVolumes }
  }

  /** The image of a service if nothing new is learnt about it. */
  #asDeployed(service: string): ResolvedImage {
    const deployed = deployedImage(service, this.#live) ?? { reference: '' }
    const name = this.#names.get(service)
    if (name !== undefined) return isPinOf(deployed.reference, name) ? deployed : { ...deployed, reference: name }
    return { reference: this.#order.options.images?.get(service) ?? deployed.reference, config: deployed.config }
  }

  /** The services that only a digest or their image's configuration would restart. */
  async #unchanged(selected: readonly Service[], asDeployed: ConvertOptions): Promise<ReadonlySet<string>> {
    const { project, pullsAll } = this.#order
    const isIncomplete = (service: string): boolean => {
      const deployed = deployedImage(service, this.#live)
      return deployed !== undefined && (deployed.config === undefined || !deployed.reference.includes('@'))
    }
    const incomplete = selected.map(({ name }) => name).filter(isIncomplete)
    if (pullsAll || incomplete.length === 0) return new Set()
    const { workloads } = convert(project, asDeployed)
    const waiting = selected.filter(({ name }) => incomplete.includes(name))
    const candidates = workloads.filter(({ service }) => waiting.map(hostOf).includes(service))
    const unchanged = await unchangedServices(this.#deps.session, candidates, this.#live)
    return new Set(waiting.filter((service) => unchanged.has(hostOf(service))).map(({ name }) => name))
  }

  /** Whether an unchanged service is restarted nevertheless: for a login or a newer image that the user asks for. */
  #isWanted(service: Service, image: ResolvedImage): boolean {
    const name = this.#names.get(service.name)
    if (name === undefined) return false
    if (this.#order.renewsLogins && image.pullSecret !== this.#asDeployed(service.name).pullSecret) return true
    const running = pinnedImage(service.name, name, this.#live, this.#pods)
    const isNewer = isPinOf(image.reference, name) && image.reference !== running?.reference
    return pullPolicyOf(service) === 'always' && isNewer
  }

  async #find(service: Service, isUnchanged: boolean): Promise<ResolvedImage> {
    const { options, pullsAll, renewsLogins, isPreview } = this.#order
    const before = this.#asDeployed(service.name)
    const name = this.#names.get(service.name)
    if (name === undefined) return { ...before, config: options.imageConfigs?.get(service.name) }
    const policy = pullPolicyOf(service, pullsAll)
    const matters = !isUnchanged || policy === 'always' || renewsLogins
    const pinned = [service.name, ...this.#names.keys()]
      .map((each) => pinnedImage(each, name, this.#live, this.#pods))
      .find((image) => image !== undefined)
    const { failure, ...image } = await this.#lookUp({ name, pinned, policy, mayChange: matters && !isPreview })
    if (failure !== undefined && pullsAll && policy === 'always')
      throw pullFailed.make({ image: name, reason: failure })
    if (failure !== undefined && matters) this.#deps.warn(failureWarning(name, image, failure))
    return { ...image, config: image.config ?? this.#assumedConfig(service.name, name) }
  }

  /** While an image cannot be read, the service keeps its volumes; within one repository also the other settings. */
  #assumedConfig(service: string, name: string): ImageConfig | undefined {
    const deployed = deployedImage(service, this.#live)
    if (deployed?.config === undefined) return undefined
    const isSameRepository = repositoryOf(deployed.reference) === repositoryOf(name)
    // Another tag is another version.
    const { databaseVariables: _, ...settings } = deployed.config
    return isSameRepository ? settings : { user: '', exposedPorts: [], stopSignal: '', volumes: settings.volumes }
  }

  #lookUp(query: ImageQuery): Promise<Resolution> {
    const key = JSON.stringify(query)
    return this.#lookups.getOrInsertComputed(key, () => this.#slots.run(() => this.#deps.resolve(query)))
  }
}

function failureWarning(name: string, { config }: ResolvedImage, failure: string): string {
  if (failure === noLookups) return `tags are not resolved, and the VOLUME of a pulled image is not kept: ${failure}`
  const effect =
    config === undefined ? 'its tag is not resolved and its VOLUME is not kept' : 'the deployed image stays'
  return `cannot read ${name}, so ${effect}: ${failure}`
}

/** Chooses the images. Throws pullFailed. */
export async function pinImages(deps: PinningDeps, order: PinningOrder): Promise<Pinned> {
  const { client, namespace } = deps.session
  const { items } = await client.resource(pods).list({ namespace })
  return new Pinning(deps, order, items).run()
}
