// Which data a project had when it was backed up, and which of it the backup cannot give back. Pure.
import { objectIn } from '../../objects/access.ts'
import type { PersistentVolumeClaim, PodSpec } from '../../objects/generated/core-v1.ts'
import { dataPathsOf } from '../../objects/volumes/data-paths.ts'
import { folderIn, folderTitle, type HostFolder } from '../../objects/volumes/host-folders.ts'
import { pinnedMachine } from '../../objects/volumes/writers.ts'
import { staysAway } from '../restoring/staying.ts'
import { typed } from '../restoring/volumes.ts'
import type { SavedProject } from './saved.ts'

/** The kinds that keep Pods running. */
export const workloadResources = new Set(['apps/deployments', 'apps/statefulsets', 'apps/daemonsets'])

/** Those of Pods come first, because they name their nodes. */
function podSpecs({ objects }: SavedProject): readonly PodSpec[] {
  const pods = objects.filter(({ resource }) => resource === 'core/pods').map(({ object }) => object)
  const templates = objects
    .filter(({ resource }) => workloadResources.has(resource))
    .map(({ object }) => objectIn(object, 'spec', 'template'))
  return [...pods, ...templates].map((object) => typed<PodSpec>(objectIn(object, 'spec')))
}

/** The claims that outlast their Pods. */
export const savedClaims = ({ objects }: SavedProject): readonly PersistentVolumeClaim[] =>
  objects
    .filter((saved) => saved.resource === 'core/persistentvolumeclaims' && staysAway(saved, saved.object) === undefined)
    .map(({ object }) => typed(object))

/** The host folders that the project wrote to and the backup does not mention. */
export function unsavedFolders(project: SavedProject): readonly HostFolder[] {
  const saved = [...project.data.keys()].flatMap((title) => folderIn(title) ?? [])
  const unsaved = new Map<string, HostFolder>()
  for (const spec of podSpecs(project)) {
    for (const path of dataPathsOf(spec)) {
      const isKnown = unsaved.has(path) || saved.some((folder) => folder.path === path)
      if (!isKnown) unsaved.set(path, { path, node: spec.nodeName ?? pinnedMachine(spec) ?? 'any-node' })
    }
  }
  return [...unsaved.values()]
}

/** Data that the backup cannot give back. */
export interface Gap {
  readonly title: string
  /** Why it is missing; undefined if the backup was not meant to have it. */
  readonly failure?: string | undefined
}

/** All of them. */
export function gapsOf(project: SavedProject): readonly Gap[] {
  const { namespace, data } = project
  const claims = savedClaims(project)
    .filter(({ spec }) => spec?.volumeName !== undefined)
    .map(({ metadata }) => `${namespace}/${metadata.name}`)
  const folders = unsavedFolders(project).map((folder) => folderTitle(namespace, folder))
  const shares = podSpecs(project)
    .flatMap(({ volumes = [] }) => volumes.flatMap(({ nfs }) => nfs ?? []))
    .filter(({ readOnly }) => readOnly !== true)
    .map(({ server, path }) => `${server}:${path}`)
  return [...new Set([...data.keys(), ...claims, ...folders, ...shares])].flatMap((title) => {
    const found = data.get(title)
    return found !== undefined && 'copy' in found ? [] : [{ title, failure: found?.missing }]
  })
}

/** For people. */
export const gapWords = ({ title, failure }: Gap): string =>
  `the backup has no data of ${title}${failure === undefined ? '' : ` (${failure})`}`

/** In words, those that the owner has not excluded from the backup. */
export const unintendedGaps = (project: SavedProject): readonly string[] =>
  gapsOf(project)
    .filter(({ title }) => project.backup.omitted?.includes(title) !== true)
    .map(gapWords)
