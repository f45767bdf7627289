// Links 1,800 modules, the sources and their packages, into what loads faster and takes less memory. Each thread of a
// daemon becomes one script, which platform/linked/script.ts runs. The command becomes modules, of which each run loads
// some. The sources remain what counts: platform/linked-program.ts tells when the result is out of date, and the
// program then runs from them. Nothing but the form changes: types, comments and white space go; names stay for stack
// traces.
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { BuildOptions, BuildResult, Plugin } from 'esbuild'
import { required } from '../../../protocol/base/assert.ts'
import { expecting, failureCode } from '../../platform/failures.ts'
import { writeFileAtomicSync } from '../../platform/files/atomic-write.ts'
import { syncFileSystem } from '../../platform/files/sync.ts'
import {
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
  edge: 'node/network/edge/entry.ts',
} as const
/** `shoal deploy` is a script too: people wait for it many times a day, and as modules it is 200 files. */
const deployScript = { deploy: 'node/start.ts' } as const
/** Modules, by name. */
const modules = {
  start: 'node/start.ts',
  probe: 'node/network/probe/entry.ts',
  trim: 'node/platform/tuning/trim-worker.ts',
  passwords: 'node/ingress/proxy/annotated/password-worker.ts',
  proxy: 'node/ingress/proxy/threads/worker.ts',
} as const

/** Where processes and threads begin. */
export const entries: readonly string[] = [...new Set([...Object.values(scripts), ...Object.values(modules)])]

/** Threads and processes, each with the file that a `Worker` or `programAt` is given. */
const threads: readonly (readonly [source: string, file: string])[] = [
  [scripts['peer-thread'], 'peer-thread.cjs'],
  [scripts['log-writer'], 'log-writer.cjs'],
  [scripts.edge, 'edge.cjs'],
  [modules.trim, 'trim.js'],
  [modules.passwords, 'passwords.js'],
  [modules.proxy, 'proxy.js'],
]

/** Programs that are kept: a daemon loads parts of its own long after it has started. */
const keptPrograms = 10
/** A source that changes while it is read makes us read again. */
const attempts = 3

/** In two parts, since `placed` reads this file too, and a linked command may link again. */
const ownAddress = ['import.meta', 'url'].join('.')

/** Without this, what packages for CommonJS require of Node would be missing. */
const banner = `const require = process.getBuiltinModule('node:module').createRequire(${ownAddress});`

/** A script is a function, see LinkedScript, and as strict as the modules that it is made of. */
const scriptForm = { banner: "(function (require, linkedAddress, keepLinkedCode) { 'use strict';", footer: '})' }

/** A package in CommonJS that is loaded late has all that it exports in its default export alone, or in that one's. */
const plainPackage =
  "function plain(all) { return 'default' in all && Object.keys(all).every((name) => /^(default|__esModule)$/.test(name)) ? plain(all.default) : all }"

/**
 * The text of one of our sources, which may start a thread, load a package late, or ask for its place, as it has to be
 * beside the linked files.
 */
export function placed(text: string, path: string): string {
  const place = `new URL('../../../${path}', ${ownAddress})`
  const late = text.replaceAll(/(?<!typeof )import\('[^'.][^']*'\)/g, (load) => `${load}.then(${plainPackage})`)
  return late.replaceAll(
    /(new Worker|programAt)\(new URL\('([^']+)', import\.meta\.url\)|import\.meta\.(url|dirname|filename)/g,
    (_, starter: string, thread: string | undefined, what: string) => {
      if (thread !== undefined) {
        const [, file] = required(
          threads.find(([source]) => source === join(dirname(path), thread)),
          'an entry for each thread',
        )
        const beside = `'./${file}'`
        return `${starter}(new URL(${beside}, ${ownAddress})`
      }
      if (what === 'url') return `${place}.href`
      return `process.getBuiltinModule('node:url').fileURLToPath(${what === 'filename' ? place : `new URL('.', ${place})`})`
    },
  )
}

const positions = 'node/platform/source-positions.ts'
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

const places = (project: string): Plugin => ({
  name: 'places',
  setup: (build) => {
    build.onLoad({ filter: /\/(node|protocol)\/.*\.ts$/ }, ({ path: file }) => {
      const path = relative(project, file)
      if (/(^|\/)node_modules\//.test(path) || path === positions) return undefined
      const text = placed(readFileSync(file, 'utf8'), path)
      // On the first line, which keeps the others where they are.
      const isEntry = entries.includes(path)
      return { contents: isEntry ? `import '${join(project, positions)}'; ${text}` : text, loader: 'ts' }
    })
    // It looks for its compiled part beside itself.
    build.onLoad({ filter: /\/classic-level\/binding\.js$/ }, () => ({
      contents: "module.exports = require('classic-level/binding.js')",
      loader: 'js',
    }))
    // It asks V8 who calls it, for which V8 counts the lines of the whole script. Only pino's transports need the
    // answer, and we use none.
    build.onLoad({ filter: /\/pino\/lib\/caller\.js$/ }, () => ({
      contents: 'module.exports = () => []',
      loader: 'js',
    }))
  },
})

/** The file of a package that is loaded late. */
const lateFile = (name: string): string => name.replaceAll(/\W+/g, '-').replace(/^-/, '')

/**
 * Large packages that only such sources import as are loaded late themselves: the script asks for each when one of
 * these first runs.
 */
const importedLate: readonly string[] = ['re2js', 'jsonpath-rfc9535']

/**
 * What is loaded late stays out of scripts, which are in memory as a whole: packages are modules, and no daemon needs
 * the command's verbs.
 */
const lateParts = (found: Map<string, string>): Plugin => ({
  name: 'late parts',
  setup: (build) => {
    build.onResolve({ filter: /^[^.]|\/verbs\/(registry|deploy)\.ts$/ }, ({ path, kind }) => {
      const isLate = kind === 'dynamic-import' || importedLate.includes(path)
      if (!isLate || isBuiltin(path) || isAbsolute(path)) return undefined
      if (!path.startsWith('.')) found.set(lateFile(path), path)
      return { path: `./${lateFile(path)}.js`, external: true }
    })
  },
})

/** What `shoal deploy` never loads. */
const onlyDeploy: Plugin = {
  name: 'only deploy',
  setup: (build) => {
    build.onResolve({ filter: /^\.\/(daemon|verbs\/registry)\.ts$/ }, ({ path, kind }) =>
      kind === 'dynamic-import' ? { path, external: true } : undefined,
    )
  },
}

const keptCode: Plugin = {
  name: 'kept code',
  setup: (build) => {
    build.onLoad({ filter: /\/platform\/linked\/kept-code\.ts$/ }, () => ({
      contents: 'export const keepCompiledCode = keepLinkedCode',
      loader: 'js',
    }))
  },
}

type Linked = BuildResult<{ metafile: true; write: false }>

async function linkSources(project: string): Promise<readonly Linked[]> {
  // Only who links needs it: it is a program of its own.
  const { build } = await import('esbuild')
  const common: BuildOptions & { metafile: true; write: false } = {
    absWorkingDir: project,
    outdir: join(project, linkedFolder, 'linked'),
    tsconfigRaw: '{}',
    bundle: true,
    platform: 'node',
    target: 'node24',
    mainFields: ['module', 'main'],
    // Native parts are files of their own, and programs too.
    external: ['classic-level/binding.js', 'msgpackr-extract', 'koffi', 'esbuild'],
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
  const own = [builtins, places(project)]
  const asScript: typeof common = {
    ...common,
    format: 'cjs',
    banner: { js: scriptForm.banner },
    footer: { js: scriptForm.footer },
    define: { [ownAddress]: 'linkedAddress' },
    supported: { 'dynamic-import': false },
  }
  return [
    await build({ ...asScript, entryPoints: scripts, plugins: [lateParts(late), keptCode, ...own] }),
    await build({ ...asScript, entryPoints: deployScript, plugins: [onlyDeploy, keptCode, ...own] }),
    await build({
      ...common,
      entryPoints: { ...modules, ...Object.fromEntries(late) },
      chunkNames: '[name]-[hash]',
      splitting: true,
      format: 'esm',
      banner: { js: banner },
      plugins: own,
    }),
    await build({
      ...common,
      entryPoints: { 'linked-script': scriptRunner },
      format: 'cjs',
      outExtension: { '.js': '.cjs' },
    }),
  ]
}

/** Fills the folder `fresh` and gives it its name, which is answered. */
async function write(project: string, fresh: string, results: readonly Linked[]): Promise<string> {
  const top = join(project, linkedFolder)
  const texts = new Map(
    results.flatMap(({ outputFiles }) => outputFiles.map(({ path, text }) => [basename(path), text] as const)),
  )
  for (const name of Object.keys({ ...scripts, ...deployScript }))
    texts.set(`${name}.cjs`, `require('./linked-script.cjs').runLinkedScript(require.resolve('./${name}.js'))`)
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

async function linkInto(project: string, fresh: string): Promise<boolean> {
  const top = dirname(fresh)
  for (let attempt = 0; attempt < attempts; attempt++) {
    const startSecond = Math.floor(Date.now() / 1000)
    const results = await linkSources(project)
    const files = [...new Set(results.flatMap(({ metafile }) => Object.keys(metafile.inputs)))]
      .filter((path) => !/(^|\/)node_modules\/|^builtin(-exports)?:/.test(path))
      .concat(installedPackages)
    const inputs = Object.fromEntries(files.map((path) => [path, stateOf(project, path)]))
    if (Object.values(inputs).some((state) => Number(state.split(' ')[1]) >= startSecond)) {
      await sleep(1_000)
      continue
    }
    const program: LinkedProgram = { folder: await write(project, fresh, results), inputs }
    writeFileAtomicSync(join(top, 'current.json'), JSON.stringify(program), {
      temporary: join(top, `current.${process.pid}`),
    })
    tidyUp(top)
    return true
  }
  return false
}
