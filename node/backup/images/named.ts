// Collects the images that the objects of a backup name. Pure.
import { imagesIn, usesImages } from '../../images/model/mentions.ts'
import { pinnedImagesIn, workloadPrefixes } from '../../images/model/pinned.ts'
import { isUploaded } from '../../objects/images/reference.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { BackupImage } from '../file/images.ts'

/** These keep earlier revisions; a ConfigMap has the history of a deployed project. */
const revisionKeys = /^\/registry\/(apps\/replicasets|apps\/controllerrevisions|core\/configmaps)\//
const finishedPod = /"phase":"(Succeeded|Failed)"/

/** The images of some objects. */
export class NamedImages {
  readonly #isNeeded = new Map<string, boolean>()
  /** The namespaces of projects that name a registry's image by digest. */
  readonly pinningProjects = new Set<string>()

  /** Adds an object, by its key in the state and its JSON. */
  add(key: string, text: string): void {
    if (!usesImages(key)) return
    for (const name of imagesIn(text)) {
      if (this.#isNeeded.get(name) !== true)
        this.#isNeeded.set(name, !revisionKeys.test(key) && !finishedPod.test(text))
    }
  }

  /** Notes the object's project if it is a workload that names a digest. */
  addPinned(key: string, object: JsonObject): void {
    if (!workloadPrefixes.some((prefix) => key.startsWith(prefix))) return
    for (const { pod } of pinnedImagesIn(JSON.stringify(object))) this.pinningProjects.add(pod.metadata.namespace ?? '')
  }

  /** Those that no registry has: the uploaded ones, and these loaded ones. */
  own(loaded: ReadonlySet<string>): readonly BackupImage[] {
    return [...this.#isNeeded]
      .filter(([name]) => isUploaded(name) || loaded.has(name))
      .map(([name, isNeeded]) => ({ name, isNeeded }))
  }
}
