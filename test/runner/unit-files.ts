// Sorts the test files that need no cluster into the jobs `unit` and `integration`, by what they import.
// Few files start processes, open sockets or run whole peers, but those take most of the time.
// `node test/runner/unit-files.ts JOB` prints the files of one job.
import { existsSync, globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

const root = join(import.meta.dirname, '../..')

const inOtherJobs = [
  'test/{browser,e2e,machines}/**',
  'test/node/**/*.long.test.ts',
  'test/sim/seeds.test.ts',
  'test/integration/kubelet-containerd.test.ts',
  'test/integration/guards/flags.test.ts',
]

const slowModules = /^node:(child_process|dgram|http|http2|https|net|tls)$|^node\/peer\/peer\.ts$/
const slowFolders = /^test\/(integration|sim)\//

const knownImports = new Map<string, readonly string[]>()

/** What a file imports at run time. Relative imports become paths from the project's folder. */
function importsOf(file: string): readonly string[] {
  const known = knownImports.get(file)
  if (known !== undefined) return known
  const statements = readFileSync(join(root, file), 'utf8').matchAll(/^import (?!type )[^']*'([^']+)'/gm)
  const imports = [...statements].map(([, name = '']) => (name.startsWith('.') ? join(dirname(file), name) : name))
  knownImports.set(file, imports)
  return imports
}

/** Whether the file imports a slow module, itself or through other test code. */
function importsSlowModule(file: string): boolean {
  const reached = new Set([file])
  for (const name of reached) {
    if (slowModules.test(name)) return true
    if (!name.startsWith('test/') || !existsSync(join(root, name))) continue
    for (const imported of importsOf(name)) reached.add(imported)
  }
  return false
}

function jobOf(file: string): string {
  if (file.startsWith('test/tidy/')) return 'unit'
  return slowFolders.test(file) || importsSlowModule(file) ? 'integration' : 'unit'
}

/** The test files of the job `unit` or `integration`. */
export function filesOf(job: string): readonly string[] {
  const files = globSync('test/**/*.test.ts', { cwd: root, exclude: inOtherJobs })
  return files.filter((file) => jobOf(file) === job).toSorted()
}

if (import.meta.main) console.log(filesOf(process.argv[2] ?? 'unit').join('\n'))
