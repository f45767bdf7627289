// Links 1,800 modules, the sources and their packages, into what loads faster and takes less memory. Each thread of a
// daemon becomes one script, which platform/linked/script.ts runs. So do the most used parts of the command; the rest
// becomes modules, of which each run loads some. The sources remain what counts: platform/linked-program.ts tells when
// the result is out of date, and the program then runs from them. Nothing but the form changes: types, comments and
// white space go; names stay for stack traces.
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createRequire, isBuiltin } from 'node:module'
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { compileFunction } from 'node:vm'
import type { BuildOptions, BuildResult, Plugin } from 'esbuild'
import { expecting, failureCode } from '../../platform/failures.ts'
import { writeFileAtomicSync } from '../../platform/files/atomic-write.ts'
import { syncFileSystem } from '../../platform/files/sync.ts'
import {
  type CommandPart,
  installedPackages,
  linkedFolder,
  type LinkedProgram,
  linkedProgram,
  stateOf,
} from '../../platform/linked-program.ts'
import { sourceNames } from '../../platform/source-positions.ts'
import { linkFailed } from './errors.ts'
import { positionTable } from './position-table.ts'

/** Scripts, by name: the threads of every daemon, and its edge process. */
const scripts = {
  daemon: 'node/start.ts',
  'peer-thread': 'node/peer/thread/worker.ts',
  'log-writer': 'node/store/log/log-writer.ts',
  edge: 'node/edge/entry.ts',
} as const
/** The parts of the command are scripts too, each with the verbs that node/cli/program.ts imports for it. */
const partVerbs: Record<CommandPart, string | undefined> = {
  deploy: './verbs/deploy.ts',
  services: './verbs/services/verbs.ts',
  help: './verbs/help/outline.ts',
  version: undefined,
}
/** Modules, by name. */
const modules = {
  start: 'node/start.ts',
  probe: 'node/network/probe/entry.ts',
  relay: 'node/edge/ipv6-relay/entry.ts',
  resolver: 'node/edge/pod-resolver/entry.ts',
  passwords: 'node/ingress/proxy/annotated/password-worker.ts',
  proxy: 'node/ingress/proxy/threads/worker.ts',
} as const

/** Where processes and threads begin. */
export const entries: readonly string[] = [...new Set([...Object.values(scripts), ...Object.values(modules)])]

/** Threads and processes, each with the file to which `import.meta.resolve` leads. */
const threads = {
  [scripts['peer-thread']]: 'peer-thread.cjs',
  [scripts['log-writer']]: 'log-writer.cjs',
  [scripts.edge]: 'edge.cjs',
  [modules.relay]: 'relay.js',
  [modules.resolver]: 'resolver.js',
  [modules.passwords]: 'passwords.js',
  [modules.proxy]: 'proxy.js',
}

/** Programs that are kept: a daemon loads parts of its own long after it has started. */
const keptPrograms = 10
/** A source that changes while it is read makes us read again. */
const attempts = 3

/** Without this, what packages for CommonJS require of Node would be missing. */
const banner = "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);"

/** A script is a function, see LinkedScript, and as strict as the modules that it is made of. */
const scriptForm = { banner: "(function (require, linkedAddress, keepLinkedCode) { 'use strict';", footer: '})' }

const positions = 'node/platform/source-positions.ts'
const sourceMeta = 'node/platform/linked/source-meta.ts'
const scriptRunner = 'node/platform/linked/script.ts'

/**
 * Node's own modules, asked for as CommonJS does. An `import` reads all that a module exports, and with node:http that
 * loads Node's whole `fetch`: a tenth of what a daemon loads. Imports go through one module for each of them, since
 * esbuild makes a getter for every export wherever CommonJS is imported.
 */
const builtins: Plugin = {
  name: 'builtins',
  setup: (build) => {
    build.onResolve({ filter: /^[a-z]/ }, ({ path, kind, namespace }) => {
      if (!isBuiltin(path)) return undefined
      const isImport = kind === 'import-statement' && namespace === 'file'
      return { path: path.replace(/^(node:)?/, 'node:'), namespace: isImport ? 'builtin-exports' : 'builtin' }
    })
    build.onLoad({ filter: /./, namespace: 'builtin-exports' }, ({ path }) => {
      const names = new Set(['default', ...Object.keys(process.getBuiltinModule(path) ?? {})])
      return { contents: `export { ${[...names].join(', ')} } from '${path}'`, loader: 'js' }
    })
    build.onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule('${path}')`,
      loader: 'js',
    }))
  },
}

/** Gives each source its own `import.meta`, where esbuild would give it that of the linked file. */
const importMeta = (project: string): Plugin => ({
  name: 'import.meta',
  setup: (build) => {
    build.onLoad({ filter: /\.ts$/, namespace: 'file' }, async ({ path: file }) => {
      const path = relative(project, file)
      const source = readFileSync(file, 'utf8')
      if (!source.includes('import.meta') || path === positions || path === sourceMeta) return undefined
      const { code } = await build.esbuild.transform(source, {
        loader: 'ts',
        banner: `import ownImportMeta from 'meta:${path}'`,
        define: { 'import.meta': 'ownImportMeta' },
        sourcefile: basename(file),
        sourcemap: 'inline',
      })
      return { contents: code, loader: 'js' }
    })
  },
})

/** Modules that exist only in the linked program. Each is imported as `KIND:NAME`. */
const templates = {
  entry: (path: string) => `import './${positions}'; import './${path}'`,
  meta: (path: string) =>
    `import { sourceMeta } from './${sourceMeta}'; export default sourceMeta('${path}', ${JSON.stringify(threads)})`,
  // Scripts load it by `require`, which returns the export of this name.
  package: (name: string) => `import * as all from '${name}'; export { all as 'module.exports' }`,
}

const generatedFrom = (kind: keyof typeof templates, names: Record<string, string>): Record<string, string> =>
  Object.fromEntries(Object.entries(names).map(([file, name]) => [file, `${kind}:${name}`]))

const generated = (project: string): Plugin => ({
  name: 'generated',
  setup: (build) => {
    for (const [kind, template] of Object.entries(templates)) {
      const filter = new RegExp(`^${kind}:`)
      build.onResolve({ filter }, ({ path }) => ({ path, namespace: 'generated' }))
      build.onLoad({ filter, namespace: 'generated' }, ({ path }) => ({
        contents: template(path.slice(kind.length + 1)),
        resolveDir: project,
      }))
    }
  },
})

/** They look for their compiled parts beside themselves, so they stay in node_modules. */
const nativePackages = ['msgpackr-extract', 'koffi', 'esbuild']

/** The same for one file of LevelDB's package. */
const levelBinding: Plugin = {
  name: 'level binding',
  setup: (build) => {
    build.onResolve({ filter: /^\.\/binding$/ }, ({ resolveDir }) =>
      basename(resolveDir) === 'classic-level' ? { path: 'classic-level/binding.js', external: true } : undefined,
    )
  },
}

/** The file of a package that is loaded late. */
const lateFile = (name: string): string => name.replaceAll(/\W+/g, '-').replace(/^-/, '')

/**
 * Large packages that only such sources import as are loaded late themselves: the script asks for each when one of
 * these first runs.
 */
const importedLate: readonly string[] = ['re2js', 'jsonpath-rfc9535']

/**
 * What is loaded late stays out of scripts, which are in memory as a whole: packages are modules, and no daemon needs
 * the command's verbs. A source that imports a CommonJS package late must use its default export.
 */
const lateParts = (found: Map<string, string>): Plugin => ({
  name: 'late parts',
  setup: (build) => {
    build.onResolve({ filter: /^[^.]|^\.\/verbs\// }, ({ path, kind }) => {
      const isLate = kind === 'dynamic-import' || importedLate.includes(path)
      if (!isLate || isBuiltin(path) || isAbsolute(path) || nativePackages.includes(path)) return undefined
      if (!path.startsWith('.')) found.set(lateFile(path), path)
      return { path: `./${lateFile(path)}.js`, external: true }
    })
  },
})

/** Leaves out the daemon, and all verbs but these. */
const onlyVerbs = (kept: string | undefined): Plugin => ({
  name: 'only verbs',
  setup: (build) => {
    build.onResolve({ filter: /^\.\/(daemon\.ts|daemon\/peer-thread\.ts|verbs\/.+)$/ }, ({ path, kind }) =>
      kind === 'dynamic-import' && path !== kept ? { path, external: true } : undefined,
    )
  },
})

type Linked = BuildResult<{ metafile: true; write: false }>
type LinkOptions = BuildOptions & { metafile: true; write: false }

const inputsOf = ({ metafile }: Linked): readonly string[] => Object.keys(metafile.inputs)

const neverLate: Plugin = {
  name: 'never late',
  setup: (build) => {
    build.onResolve({ filter: /./ }, ({ path, kind }) =>
      kind === 'dynamic-import' ? { path, external: true } : undefined,
    )
  },
}

/** Runs the outline of the verbs, and puts its value in its place. Adds the sources that this needed to `inputs`. */
const evaluatedOutline = (project: string, options: LinkOptions, inputs: string[]): Plugin => ({
  name: 'evaluated outline',
  setup: (build) => {
    build.onLoad({ filter: /\/verbs\/help\/outline\.ts$/ }, async ({ path }) => {
      const plugins = [neverLate, ...(options.plugins ?? [])]
      const bare = { banner: {}, footer: {}, sourcemap: false }
      const linked = await build.esbuild.build({ ...options, ...bare, entryPoints: [path], plugins })
      inputs.push(...inputsOf(linked))
      const address = pathToFileURL(join(project, linkedFolder, 'linked/outline.js')).href
      const loaded = { exports: { outline: [] } }
      const run = compileFunction(linked.outputFiles[0]?.text ?? '', ['module', 'require', 'linkedAddress'])
      run(loaded, createRequire(address), address)
      return { contents: `export const outline = ${JSON.stringify(loaded.exports.outline)}`, loader: 'js' }
    })
  },
})

/** What esbuild made, and of which files each part of the command was made. */
interface Builds {
  readonly results: readonly Linked[]
  readonly parts: ReadonlyMap<string, readonly string[]>
}

async function linkSources(project: string): Promise<Builds> {
  // Only who links needs it: it is a program of its own.
  const { build } = await import('esbuild')
  const common: LinkOptions = {
    absWorkingDir: project,
    outdir: join(project, linkedFolder, 'linked'),
    tsconfigRaw: '{}',
    bundle: true,
    platform: 'node',
    target: 'node26',
    mainFields: ['module', 'main'],
    external: nativePackages,
    legalComments: 'none',
    // The whole text of a script stays in a daemon's memory.
    minifyWhitespace: true,
    // Node prints the line at which an uncaught exception was thrown.
    lineLimit: 500,
    sourcemap: 'external',
    sourcesContent: false,
    metafile: true,
    write: false,
    logLevel: 'silent',
  }
  const late = new Map<string, string>()
  const own = [builtins, importMeta(project), generated(project), levelBinding]
  const asScript: LinkOptions = {
    ...common,
    format: 'cjs',
    banner: { js: scriptForm.banner },
    footer: { js: scriptForm.footer },
    define: { 'import.meta.url': 'linkedAddress' },
    supported: { 'dynamic-import': false },
  }
  const runner = await build({
    ...common,
    entryPoints: { 'linked-script': scriptRunner },
    format: 'cjs',
    outExtension: { '.js': '.cjs' },
  })
  const results: Linked[] = [runner]
  const parts = new Map<string, readonly string[]>()
  for (const [part, verbs] of Object.entries(partVerbs)) {
    const inputs = [...inputsOf(runner)]
    const plugins = [onlyVerbs(verbs), evaluatedOutline(project, { ...asScript, plugins: own }, inputs), ...own]
    const linked = await build({ ...asScript, entryPoints: { [part]: `entry:${modules.start}` }, plugins })
    results.push(linked)
    parts.set(part, [...inputs, ...inputsOf(linked)])
  }
  results.push(
    await build({ ...asScript, entryPoints: generatedFrom('entry', scripts), plugins: [lateParts(late), ...own] }),
    await build({
      ...common,
      entryPoints: { ...generatedFrom('entry', modules), ...generatedFrom('package', Object.fromEntries(late)) },
      chunkNames: '[name]-[hash]',
      splitting: true,
      format: 'esm',
      banner: { js: banner },
      plugins: own,
    }),
  )
  return { results, parts }
}

/** Fills the folder `fresh` and gives it its name, which is answered. */
async function write(project: string, fresh: string, results: readonly Linked[]): Promise<string> {
  const top = join(project, linkedFolder)
  const texts = new Map(
    results.flatMap(({ outputFiles }) => outputFiles.map(({ path, text }) => [basename(path), text] as const)),
  )
  for (const name of Object.keys({ ...scripts, ...partVerbs })) {
    const words = `require.resolve('./${name}.js')${name === 'services' ? ', process.argv[2]' : ''}`
    texts.set(`${name}.cjs`, `require('./linked-script.cjs').runLinkedScript(${words})`)
  }
  const folder = createHash('sha256')
    .update([...texts.values()].join('\0'))
    .digest('hex')
    .slice(0, 16)
  const sources: string[] = []
  const numbers = new Map<string, number>()
  const numberOf = (source: string): number => {
    const known = numbers.get(source)
    if (known !== undefined) return known
    numbers.set(source, sources.length)
    return sources.push(relative(project, join(top, 'linked', source))) - 1
  }
  for (const [name, text] of texts) {
    if (name.endsWith('.map')) continue
    writeFileSync(join(fresh, name), text)
    const map = texts.get(`${name}.map`)
    if (map !== undefined) writeFileSync(join(fresh, `${name}.lines`), positionTable(JSON.parse(map), numberOf))
  }
  writeFileSync(join(fresh, sourceNames), JSON.stringify(sources))
  writeFileSync(join(fresh, 'package.json'), '{"type":"module"}')
  // After a power cut, a daemon would start from empty files. Daemons run only on Linux.
  if (process.platform === 'linux') await syncFileSystem(fresh, (reason) => linkFailed.make({ folder: top, reason }))
  try {
    renameSync(fresh, join(top, folder))
  } catch (error) {
    // Somebody made the same before us.
    if (!['ENOTEMPTY', 'EEXIST'].includes(failureCode(error) ?? '')) throw error
  }
  return folder
}

/** Removes what no daemon can still run, by age. */
function tidyUp(top: string): void {
  const programs = readdirSync(top, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => ({ name, madeMs: statSync(join(top, name)).mtimeMs }))
  for (const { name } of programs.sort((a, b) => b.madeMs - a.madeMs).slice(keptPrograms))
    rmSync(join(top, name), { recursive: true, force: true })
}

/**
 * Links the program of a project, unless that is done and up to date. Answers whether there is one now: not if nobody
 * may write there, or if the sources change all the time.
 */
export async function linkProgram(folder: string): Promise<boolean> {
  const project = resolve(folder)
  if (linkedProgram(project) !== undefined) return true
  const fresh = join(project, linkedFolder, `new.${process.pid}`)
  try {
    mkdirSync(fresh, { recursive: true })
  } catch (error) {
    // On a read-only file system a recursive mkdir of Node says ENOENT.
    return expecting(['EACCES', 'EPERM', 'EROFS', 'ENOENT'], false)(error)
  }
  try {
    return await linkInto(project, fresh)
  } finally {
    rmSync(fresh, { recursive: true, force: true })
  }
}

/** The files by whose states one can tell that one of these inputs has changed. */
const watched = (inputs: readonly string[]): readonly string[] =>
  [...new Set(inputs)]
    .filter((path) => !/(^|\/)node_modules\/|^(builtin|builtin-exports|generated):/.test(path))
    .concat(installedPackages)

async function linkInto(project: string, fresh: string): Promise<boolean> {
  const top = dirname(fresh)
  for (let attempt = 0; attempt < attempts; attempt++) {
    const startSecond = Math.floor(Date.now() / 1000)
    const { results, parts } = await linkSources(project)
    const files = watched(results.flatMap(inputsOf))
    const inputs = Object.fromEntries(files.map((path) => [path, stateOf(project, path)]))
    if (Object.values(inputs).some((state) => Number(state.split(' ')[1]) >= startSecond)) {
      await sleep(1_000)
      continue
    }
    const program: LinkedProgram = {
      folder: await write(project, fresh, results),
      inputs,
      parts: Object.fromEntries([...parts].map(([part, paths]) => [part, watched(paths)])),
    }
    writeFileAtomicSync(join(top, 'current.json'), JSON.stringify(program), {
      temporary: join(top, `current.${process.pid}`),
    })
    tidyUp(top)
    return true
  }
  return false
}
