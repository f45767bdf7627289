// Which host folders of a backup a restore needs, and on which node each comes back. Pure.
import type { HostFolder, UsedFolder } from '../../objects/volumes/host-folders.ts'
import { encloses, type FolderUse, usedFolders } from './discovery.ts'

/** What the choice goes by. */
export interface PlacingView {
  /** The uses in the backup, of the workloads that are restored. */
  readonly wanted: readonly FolderUse[]
  /** The folders that the backup has entries for. */
  readonly saved: readonly HostFolder[]
  /** The uses in the cluster now. */
  readonly present: readonly FolderUse[]
  readonly hasNode: (name: string) => boolean
  /** The user's replacements for nodes that are gone. */
  readonly replacements: ReadonlyMap<string, string>
  /** The node that restores. */
  readonly self: string
}

/** A folder as it was, and its node from now on. That one is missing if a workload insists on it. */
export interface Placed {
  readonly before: UsedFolder
  readonly node: string
}

function nodeFor(folder: UsedFolder, { wanted, present, hasNode, replacements, self }: PlacingView): string {
  const isOfProject = ({ namespace }: FolderUse): boolean => folder.namespaces.includes(namespace)
  const replacement = replacements.get(folder.node)
  if (replacement !== undefined) return replacement
  // A pin is restored with its workload, and ties the project's other folders on that node too.
  if (wanted.some((use) => use.isPinned && use.node === folder.node && isOfProject(use))) return folder.node
  const current = present
    .filter((use) => isOfProject(use) && hasNode(use.node) && encloses(use, { ...folder, node: use.node }))
    .map(({ node }) => node)
  if (current.includes(folder.node)) return folder.node
  return current[0] ?? (hasNode(folder.node) ? folder.node : self)
}

/** The folders, those that stay on their node first. */
export function placeFolders(view: PlacingView): readonly Placed[] {
  const nested = view.saved.flatMap(({ node, path }) =>
    view.wanted.filter((use) => encloses(use, { node, path })).map((use) => ({ ...use, path })),
  )
  const placed = usedFolders([...view.wanted, ...nested]).map((before) => ({ before, node: nodeFor(before, view) }))
  const moves = ({ before, node }: Placed): number => Number(node !== before.node)
  return placed.toSorted((one, other) => moves(one) - moves(other))
}
