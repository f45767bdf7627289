// Compiles the dashboard's TypeScript for browsers. Each of its sources stays a module at its own address. What they
// import from outside their folder is bundled into the modules below `lib/`.
import { globSync } from 'node:fs'
import { join, relative } from 'node:path'
import type { Plugin } from 'esbuild'

/** The dashboard's sources. */
export const pagesFolder = join(import.meta.dirname, '../../dashboard')

/** The names below `/dashboard/` of packages, and of sources that are served with all that they import. */
const libraries: ReadonlyMap<string, string> = new Map([
  ['preact', 'lib/preact.js'],
  ['preact/hooks', 'lib/hooks.js'],
  ['@xterm/xterm', 'lib/xterm.js'],
  ['js-yaml', 'lib/yaml.js'],
  [join(pagesFolder, '../why/for-pages.ts'), 'lib/why.js'],
  [join(pagesFolder, 'shared.ts'), 'lib/shared.js'],
])

/** A compiled module. */
export interface PageModule {
  readonly text: string
  /** The names of the modules that it imports statically. */
  readonly imports: readonly string[]
}

/** Leaves imports of the named modules to the browser. */
const addresses = (names: ReadonlyMap<string, string>): Plugin => ({
  name: 'addresses',
  setup: (build) => {
    build.onResolve({ filter: /./ }, ({ path, resolveDir, kind }) => {
      const name = names.get(path.startsWith('.') ? join(resolveDir, path) : path)
      return name === undefined || kind === 'entry-point' ? undefined : { path: `/dashboard/${name}`, external: true }
    })
  },
})

async function compile(): Promise<ReadonlyMap<string, PageModule>> {
  const own = globSync('**/*.ts', { cwd: pagesFolder }).map((name) => [join(pagesFolder, name), name] as const)
  const names = new Map([...own, ...libraries])
  const { build, stop } = await import('esbuild')
  const { outputFiles, metafile } = await build({
    absWorkingDir: pagesFolder,
    entryPoints: [...names].map(([source, name]) => ({ in: source, out: name })),
    outdir: '.',
    tsconfigRaw: '{}',
    bundle: true,
    format: 'esm',
    minify: true,
    plugins: [addresses(names)],
    metafile: true,
    write: false,
    logLevel: 'silent',
    // Otherwise esbuild's process would live as long as the daemon.
  }).finally(stop)

  const modules = new Map<string, PageModule>()
  for (const { path, text } of outputFiles) {
    const output = relative(pagesFolder, path)
    const imports = (metafile.outputs[output]?.imports ?? [])
      .filter(({ kind }) => kind === 'import-statement')
      .map((imported) => relative('/dashboard', imported.path))
    modules.set(output.slice(0, -'.js'.length), { text, imports })
  }
  return modules
}

let compiled: ReturnType<typeof compile> | undefined

/** All modules by their name below `/dashboard/`. They are compiled at the first call, and again after a failure. */
export function pageModules(): Promise<ReadonlyMap<string, PageModule>> {
  compiled ??= compile().catch((error: unknown) => {
    compiled = undefined
    throw error
  })
  return compiled
}
