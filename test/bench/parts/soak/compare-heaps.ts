// compare-heaps.ts EARLIER LATER: prints what has grown between two heap snapshots of `bench soak --snapshots`. Objects
// are grouped by the last named properties on their shortest path from the root, which says who keeps them.
import { readFileSync } from 'node:fs'

/** The parts of V8's format that are read here. Nodes and edges are tables, row after row. */
interface Snapshot {
  readonly snapshot: {
    readonly meta: { readonly node_fields: string[]; readonly node_types: [string[]]; readonly edge_types: [string[]] }
  }
  readonly nodes: readonly number[]
  readonly edges: readonly number[]
  readonly strings: readonly string[]
}

interface Usage {
  readonly objects: number
  readonly bytes: number
}

const nothing: Usage = { objects: 0, bytes: 0 }
const edgeColumns = 3
const pathLength = 4
const shownGroups = 100

function usageByPath(file: string): ReadonlyMap<string, Usage> {
  const { snapshot, nodes, edges, strings }: Snapshot = JSON.parse(readFileSync(file, 'utf8'))
  const { node_fields: columns, node_types: nodeTypes, edge_types: edgeTypes } = snapshot.meta
  const field = (node: number, name: string): number => nodes[node + columns.indexOf(name)] ?? 0
  const firstEdges = new Map<number, number>()
  for (let node = 0, edge = 0; node < nodes.length; node += columns.length) {
    firstEdges.set(node, edge)
    edge += field(node, 'edge_count') * edgeColumns
  }

  const usage = new Map<string, Usage>()
  // Breadth first: a Map's iterator also visits what is added meanwhile.
  const paths = new Map<number, readonly string[]>([[0, []]])
  for (const [node, path] of paths) {
    const { objects, bytes } = usage.get(path.join('.')) ?? nothing
    const isCode = nodeTypes[0][field(node, 'type')] === 'code'
    if (!isCode) usage.set(path.join('.'), { objects: objects + 1, bytes: bytes + field(node, 'self_size') })
    for (let index = 0; index < field(node, 'edge_count'); index++) {
      const edge = (firstEdges.get(node) ?? 0) + index * edgeColumns
      const [typeIndex = 0, name = 0, target = 0] = edges.slice(edge, edge + edgeColumns)
      const type = edgeTypes[0][typeIndex]
      if (type === 'weak' || paths.has(target)) continue
      const isNamed = type === 'property' || type === 'context'
      // Many functions share a scope. Which of them leads to it first is chance, and would move whole groups.
      const kept = type === 'context' ? [] : path
      paths.set(target, isNamed ? [...kept, strings[name] ?? ''].slice(-pathLength) : path)
    }
  }
  return usage
}

const [earlier, later] = process.argv.slice(2).map(usageByPath)
if (earlier === undefined || later === undefined) throw new Error('usage: compare-heaps.ts EARLIER LATER')
const growth = [...later].map(([path, { objects, bytes }]) => {
  const before = earlier.get(path) ?? nothing
  return { path, objects: objects - before.objects, bytes: bytes - before.bytes }
})
for (const { path, objects, bytes } of growth.toSorted((a, b) => b.bytes - a.bytes).slice(0, shownGroups)) {
  process.stdout.write(`${String(bytes).padStart(10)} B ${String(objects).padStart(7)} objects  ${path}\n`)
}
