// Joins two trees of restic: one of a volume that was read in place, and one of the paths that changed meanwhile. Nodes
// are taken over byte for byte, so that all fields of any version survive, and equal trees keep their ids. Source:
// restic's design document, "Trees and Data".
import { assert, required } from '../../../../protocol/base/assert.ts'
import { type Changes, whole } from '../../../kubelet/volumes/instant/tracking/changes.ts'
import { notCopied } from '../../errors.ts'

/** Tree blobs by their ids. */
export interface TreeStore {
  loadTree(id: string): Promise<Buffer>
  saveTree(tree: Buffer): Promise<string>
}

interface NodeFields {
  readonly name: string
  readonly size?: number
  readonly subtree?: string
}

const [quote, backslash, openingBrace, closingBrace] = Buffer.from('"\\{}')
const controls: { readonly [letter: string]: string } = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
}

const fieldsOf = (node: Buffer): NodeFields => JSON.parse(node.toString())
const latin1Of = (text: string): string => Buffer.from(text).toString('latin1')

/** The bytes of a name, which restic escapes with Go's strconv.Quote. */
function nameOf(node: Buffer): string {
  return latin1Of(fieldsOf(node).name).replace(/\\(x.{2}|u.{4}|U.{8}|.)/g, (_, escape: string) => {
    if (escape.length === 1) return controls[escape] ?? escape
    const character = String.fromCodePoint(Number.parseInt(escape.slice(1), 16))
    return escape.startsWith('x') ? character : latin1Of(character)
  })
}

/** The objects in `{"nodes":[…]}`. A large directory would not fit into one string. */
function* nodesIn(tree: Buffer): Generator<Buffer> {
  let [depth, start, isInString] = [0, 0, false]
  for (let at = 0; at < tree.length; at++) {
    const byte = tree[at]
    if (byte === backslash) at++
    else if (byte === quote) isInString = !isInString
    else if (isInString) continue
    else if (byte === openingBrace && ++depth === 2) start = at
    else if (byte === closingBrace && --depth === 1) yield tree.subarray(start, at + 1)
  }
}

function treeOf(nodes: ReadonlyMap<string, Buffer>): Buffer {
  const comma = Buffer.from(',')
  const parts = [...nodes.keys()].toSorted().flatMap((name) => [comma, required(nodes.get(name), 'a node')])
  return Buffer.concat([Buffer.from('{"nodes":['), ...parts.slice(1), Buffer.from(']}\n')])
}

/** Merges the trees of one snapshot. */
export class TreeMerge {
  /** The size of the files that were read in place and are not in the result. */
  droppedBytes = 0
  readonly #store: TreeStore

  constructor(store: TreeStore) {
    this.#store = store
  }

  /** Saves the tree that has the changed paths from `staged` and all others from `live`. Answers its id. */
  async merge(live: string, staged: string, changes: Changes): Promise<string> {
    const nodes = await this.#nodes(live)
    const stagedNodes = await this.#nodes(staged)
    for (const [name, below] of changes) {
      const [before, after] = [nodes.get(name), stagedNodes.get(name)]
      if (below === whole) {
        if (before !== undefined) await this.#drop(before)
        if (after === undefined) nodes.delete(name)
        else nodes.set(name, after)
      } else if (before !== undefined || after !== undefined) {
        nodes.set(name, await this.#mergeDirectory(before, after, below))
      }
    }
    return this.#store.saveTree(treeOf(nodes))
  }

  async #mergeDirectory(before: Buffer | undefined, after: Buffer | undefined, changes: Changes): Promise<Buffer> {
    const [live, staged] = [before, after].map((node) => (node === undefined ? undefined : fieldsOf(node).subtree))
    if (after === undefined || live === undefined || staged === undefined)
      throw notCopied.make({ reason: "a process outside the volume's Pods has moved a directory" })
    const field = `"subtree":"${staged}"`
    assert(after.includes(field), 'restic writes JSON without spaces')
    return Buffer.from(after.toString().replace(field, `"subtree":"${await this.merge(live, staged, changes)}"`))
  }

  async #drop(node: Buffer): Promise<void> {
    const { size = 0, subtree } = fieldsOf(node)
    if (subtree === undefined) this.droppedBytes += size
    else for (const below of nodesIn(await this.#store.loadTree(subtree))) await this.#drop(below)
  }

  async #nodes(id: string): Promise<Map<string, Buffer>> {
    return new Map(nodesIn(await this.#store.loadTree(id)).map((node) => [nameOf(node), node]))
  }
}
