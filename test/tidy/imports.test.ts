// Imports go one way, by the rules in imports.ts. Type-only and dynamic imports count like all others.
import { deepEqual } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { boundaries, daemonFiles, drivers, isPure, layers } from './imports.ts'
import { root, sources } from './sources.ts'

interface Import {
  readonly from: string
  readonly to: string
}

const product = sources(['protocol', 'node', 'sim'])
const imports = product.flatMap((source) => source.imports.map((to): Import => ({ from: source.path, to })))
const foldersByLayer = Object.values(layers).map((names) => names.split(' ').map((name) => `node/${name}`))

/** The top-level folder of a source. node/daemon.ts counts as node/daemon. */
const folderOf = (path: string): string | undefined => /^((node|protocol)\/[^/.]+|sim(?=\/))/.exec(path)?.[0]

/** Files beside the subfolders are in none: they put them together, or declare what all of them use. */
const subfolderOf = (path: string): string | undefined =>
  /^(node\/ingress\/(model|controllers)|node\/[^/]+|sim)\/[^/]+(?=\/)/.exec(path)?.[0]

/** Zero for the highest layer. */
const depthOf = (path: string): number => foldersByLayer.findIndex((folders) => folders.includes(folderOf(path) ?? ''))

const textOf = ({ from, to }: Import): string => `${from} imports ${to}`

function refuse(isWrong: (one: Import) => boolean): void {
  deepEqual(imports.filter(isWrong).map(textOf), [])
}

/** The imports that form a cycle among groups of files, or none. */
function findCycle(all: readonly Import[], groupOf: (path: string) => string | undefined): readonly string[] {
  const crossing = all.filter(({ from, to }) => groupOf(from) !== groupOf(to))
  const leaving = Map.groupBy(crossing, ({ from }) => groupOf(from))
  const visited = new Set<string>()
  const visit = (group: string | undefined, trail: readonly Import[]): readonly Import[] => {
    const start = trail.findIndex(({ from }) => groupOf(from) === group)
    if (start >= 0) return trail.slice(start)
    if (group === undefined || visited.has(group)) return []
    visited.add(group)
    for (const next of leaving.get(group) ?? []) {
      const cycle = visit(groupOf(next.to), [...trail, next])
      if (cycle.length > 0) return cycle
    }
    return []
  }
  return [...leaving.keys()].flatMap((group) => visit(group, [])).map(textOf)
}

describe('tidy / imports / layers', () => {
  it('every top-level folder of node/ is in exactly one', () => {
    const folders = product.filter(({ path }) => path.startsWith('node/')).flatMap(({ path }) => folderOf(path) ?? [])
    deepEqual(foldersByLayer.flat().toSorted(), [...new Set(folders)].toSorted())
  })

  it('none imports a higher one: add an extension point, and connect it in node/daemon or node/works', () => {
    refuse(({ from, to }) => to.startsWith('node/') && depthOf(to) < depthOf(from))
  })

  it('ARCHITECTURE.md shows the same', () => {
    const page = readFileSync(join(root, 'ARCHITECTURE.md'), 'utf8')
    const rows = page.slice(page.indexOf('## Layers')).match(/^ {4}\|.*/gm) ?? []
    deepEqual(rows.join(' ').match(/[\w-]+/g), Object.entries(layers).flat().join(' ').split(' '))
  })
})

describe('tidy / imports / cycles', () => {
  it('none among top-level folders', () => deepEqual(findCycle(imports, folderOf), []))
  it('none among subfolders', () => deepEqual(findCycle(imports, subfolderOf), []))
  it('none among files', () => deepEqual(findCycle(imports, String), []))

  it('one among folders is found though their files form none', () => {
    const cycle = [
      { from: 'node/a/one.ts', to: 'node/b/model/one.ts' },
      { from: 'node/b/two.ts', to: 'node/c/one.ts' },
      { from: 'node/c/two.ts', to: 'node/a/two.ts' },
    ]
    deepEqual(findCycle([{ from: 'node/d/one.ts', to: 'node/a/one.ts' }, ...cycle], folderOf), cycle.map(textOf))
  })
})

describe('tidy / imports / purity', () => {
  const isImpure = ({ from, to }: Import): boolean =>
    to.startsWith('node:') ? !drivers.test(from) : to.startsWith('node/') && !isPure(to)

  it('pure code imports only pure code', () => refuse((one) => isPure(one.from) && isImpure(one)))

  it('so does the dashboard, which runs in browsers', () => {
    refuse((one) => folderOf(one.from) === 'node/dashboard' && folderOf(one.to) !== 'node/dashboard' && isImpure(one))
  })

  it("so does the simulator, apart from the store's history", () => {
    refuse((one) => folderOf(one.from) === 'sim' && folderOf(one.to) !== 'node/store' && isImpure(one))
  })
})

describe('tidy / imports / boundaries', () => {
  for (const { rule, from, to } of boundaries) {
    it(rule, () => refuse((one) => from.test(one.from) && to.test(one.to) && folderOf(one.from) !== folderOf(one.to)))
  }

  it('node/daemon only puts parts together: a feature has a folder of its own', () => {
    const imported = imports.map(({ to }) => to).filter((to) => to.startsWith('node/daemon/'))
    deepEqual(new Set(imported), new Set(daemonFiles))
  })
})
