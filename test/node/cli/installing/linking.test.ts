// The program in few files: it runs in place of the sources, tells errors by them, and never once they have changed.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { crc32 } from 'node:zlib'
import { linkProgram } from '../../../../node/cli/installing/linking.ts'
import { copyTree } from '../../../../node/cli/installing/tree.ts'
import { linkedFolder, linkedProgram } from '../../../../node/platform/linked-program.ts'

const root = join(import.meta.dirname, '../../../..')

describe('cli / installing / linking', () => {
  let project: string
  /** Writes a source as if somebody had done so `secondsAgo`. */
  const put = (path: string, text: string, secondsAgo = 60): void => {
    mkdirSync(dirname(join(project, path)), { recursive: true })
    writeFileSync(join(project, path), text)
    const seconds = Math.floor(Date.now() / 1000) - secondsAgo
    utimesSync(join(project, path), seconds, seconds)
  }
  const run = (at: string, ...words: readonly string[]): readonly string[] =>
    execFileSync(process.execPath, [join(at, 'node/main.ts'), ...words], { encoding: 'utf8' })
      .trim()
      .split('\n')

  beforeEach(() => {
    project = mkdtempSync(join(tmpdir(), 'shoal-linking-'))
    for (const path of [
      'node/main.ts',
      'node/platform/linked-program.ts',
      'node/platform/linked/script.ts',
      'node/platform/linked/kept-code.ts',
      'node/platform/linked/source-meta.ts',
      'node/platform/source-positions.ts',
      'node/platform/failures.ts',
      'node/platform/files/atomic-write.ts',
    ])
      cpSync(join(root, path), join(project, path), { preserveTimestamps: true })
    put('package.json', '{"type":"module"}')
    put('node_modules/.package-lock.json', '{}')
    for (const thread of [
      'node/peer/thread/worker.ts',
      'node/store/log/log-writer.ts',
      'node/edge/entry.ts',
      'node/network/probe/entry.ts',
      'node/edge/ipv6-relay/entry.ts',
      'node/edge/pod-resolver/entry.ts',
      'node/ingress/proxy/annotated/password-worker.ts',
      'node/ingress/proxy/threads/worker.ts',
    ])
      put(thread, 'console.log(1)')
    put('node/start.ts', "import { fail } from './part/fail.ts'\nconsole.log(import.meta.dirname)\nfail()\n")
    put(
      'node/part/fail.ts',
      "interface Unused {\n  readonly a: string\n}\n\nexport function fail(): void {\n  const frames = new Error('no').stack?.split('\\n') ?? []\n  console.log(frames[1])\n}\n",
    )
  })
  afterEach(() => rmSync(project, { recursive: true }))

  it('runs in place of the sources, and stack traces name them', async () => {
    equal(await linkProgram(project), true)
    for (const words of [[], ['daemon']]) {
      const [place, frame] = run(project, ...words)
      equal(join(place ?? ''), join(project, 'node'))
      // From the sources the column would follow.
      match(frame ?? '', /^ {4}at fail \(file:.*\/node\/part\/fail\.ts:6\)$/)
    }
  })

  it('runs the sources, and links again, if a power cut has emptied the description', async () => {
    put(join(linkedFolder, 'current.json'), '')
    match(run(project)[1] ?? '', /fail\.ts:6:\d+\)$/)
    equal(await linkProgram(project), true)
    ok(linkedProgram(project) !== undefined)
  })

  it('keeps what V8 has made of a daemon, and makes it anew when it is damaged or of another Node', async function () {
    this.timeout(60_000)
    const start =
      "import { keepCompiledCode } from './platform/linked/kept-code.ts'\nconst called = (): string => 'called'\nconsole.log(called())\nkeepCompiledCode()\n"
    put('node/start.ts', start)
    equal(await linkProgram(project), true)
    const code = join(project, linkedFolder, linkedProgram(project)?.folder ?? '', 'daemon.js.code')
    equal(existsSync(code), false)
    deepEqual(run(project, 'daemon'), ['called'])
    const made = readFileSync(code)
    const { ino } = statSync(code)
    deepEqual(run(project, 'daemon'), ['called'])
    equal(statSync(code).ino, ino)
    for (const at of [made.length - 1, 8]) {
      const damaged = Buffer.from(made)
      damaged[at] = (damaged[at] ?? 0) ^ 1
      // At its head V8 says which one made it; the checksum is right.
      if (at === 8) damaged.writeUInt32LE(crc32(damaged.subarray(4), crc32(process.version)))
      writeFileSync(code, damaged)
      deepEqual(run(project, 'daemon'), ['called'])
      equal(readFileSync(code).length, made.length)
      equal(readFileSync(code).equals(damaged), false)
    }

    const before = statSync(code).ino
    const otherNode = `data:text/javascript,Object.defineProperty(process, 'version', { value: 'v24.0.0' })`
    execFileSync(process.execPath, ['--import', otherNode, join(project, 'node/main.ts'), 'daemon'])
    ok(statSync(code).ino !== before, 'the code of another Node was used')
  })

  it('leaves out indentation, but not that inside a text', async () => {
    put(
      'node/start.ts',
      'function show(word: string): void {\n  console.log(`a\n  b\n  ${word}\n  `.length)\n}\nshow("c")\n',
    )
    equal(await linkProgram(project), true)
    deepEqual(run(project, 'daemon'), ['12'])
    match(
      readFileSync(join(project, linkedFolder, linkedProgram(project)?.folder ?? '', 'daemon.js'), 'utf8'),
      /\{console\.log/,
    )
  })

  it('loads packages late, of either kind', async () => {
    put('node_modules/older/package.json', '{"main":"index.js"}')
    put('node_modules/older/index.js', "exports.name = 'older'")
    put('node_modules/newer/package.json', '{"type":"module","main":"index.js"}')
    put('node_modules/newer/index.js', "export const name = 'newer'")
    put(
      'node/start.ts',
      "const load = (): Promise<typeof import('older')> => import('older')\nvoid Promise.all([load(), import('newer')]).then((both) => console.log(both[0].default.name, both[1].name))\n",
    )
    equal(await linkProgram(project), true)
    deepEqual(run(project), ['older newer'])
    deepEqual(run(project, 'daemon'), ['older newer'])
  })

  it('wraps a built-in module once for all its importers, and reads only the exports in use', async () => {
    put('node/named.ts', "import { STATUS_CODES } from 'node:http'\nexport const named = STATUS_CODES[200]")
    put('node/whole.ts', "import http from 'http'\nexport const whole = http.STATUS_CODES[201]")
    put('node/all.ts', "import * as http from 'node:http'\nexport const all = [http][0].STATUS_CODES[202]")
    const imports = ['named', 'whole', 'all'].map((name) => `import { ${name} } from './${name}.ts'\n`).join('')
    put('node/start.ts', `${imports}console.log(named, whole, all, /undici/.test(process.moduleLoadList.join()))`)
    equal(await linkProgram(project), true)
    deepEqual(run(project), ['OK Created Accepted false'])
    deepEqual(run(project, 'daemon'), ['OK Created Accepted false'])
    const script = readFileSync(join(project, linkedFolder, linkedProgram(project)?.folder ?? '', 'daemon.js'), 'utf8')
    equal(script.match(/__toESM\(\s*require_\w*http/g)?.length, 1)
  })

  it('is made anew when a source has changed, and until then the sources run', async () => {
    await linkProgram(project)
    const before = linkedProgram(project)
    put('node/part/fail.ts', "export const fail = (): void => console.log('changed')\n", 30)
    equal(linkedProgram(project), undefined)
    equal(run(project)[1], 'changed')
    await linkProgram(project)
    ok(before !== undefined && linkedProgram(project)?.folder !== before.folder)
    equal(run(project)[1], 'changed')
  })

  it('runs a part of the command until one of its own sources changes, also one of the outline', async () => {
    const verbs = "process.argv[2] === '--help' ? import('./verbs/help/outline.ts') : import('./verbs/registry.ts')"
    const print = "console.log(outline, /start\\.ts:1\\)?$/m.test(new Error().stack) ? 'linked' : 'sources')"
    put('node/start.ts', `void (${verbs}).then(({ outline }) => ${print})`)
    put('node/verbs/help/outline.ts', "import { word } from '../word.ts'\nexport const outline = word.toUpperCase()")
    put('node/verbs/word.ts', "export const word = 'old'")
    put('node/verbs/registry.ts', "export const outline = 'all'")
    await linkProgram(project)
    put('node/verbs/registry.ts', "export const outline = 'any'", 30)
    deepEqual([run(project, '--help'), run(project, 'status')], [['OLD linked'], ['any sources']])
    put('node/verbs/word.ts', "export const word = 'new'", 30)
    deepEqual(run(project, '--help'), ['NEW sources'])
  })

  it("keeps the code in Node's cache for a user who may not write beside the script", async () => {
    put('node/start.ts', "import { keepCompiledCode } from './platform/linked/kept-code.ts'\nkeepCompiledCode()")
    await linkProgram(project)
    const cache = join(project, 'cache')
    const readOnly = 'mount --bind -o ro "$0" "$0" && exec "$@"'
    const command = [join(project, linkedFolder), process.execPath, join(project, 'node/main.ts'), 'ps']
    const keptByRun = (): readonly number[] => {
      const env = { ...process.env, NODE_COMPILE_CACHE: cache }
      execFileSync('unshare', ['--mount', 'sh', '-c', readOnly, ...command], { env })
      return globSync(`${cache}/*/*-services.js.ps.code`).map((file) => statSync(file).ino)
    }
    const kept = keptByRun()
    equal(kept.length, 1)
    deepEqual(keptByRun(), kept)
  })

  it('is out of date with other packages', async () => {
    await linkProgram(project)
    put('node_modules/.package-lock.json', '{ }')
    equal(linkedProgram(project), undefined)
  })

  it('waits until its sources are a second old, so that a later change shows', async () => {
    put('node/part/fail.ts', "export const fail = (): void => console.log('first!!')\n", 0)
    equal(await linkProgram(project), true)
    put('node/part/fail.ts', "export const fail = (): void => console.log('second!')\n", 0)
    equal(run(project)[1], 'second!')
  })

  it('is left as it is by who may not write there', async () => {
    await linkProgram(project)
    put('node/part/fail.ts', "export const fail = (): void => console.log('changed')\n", 30)
    const folder = join(project, linkedFolder)
    const before = readdirSync(folder)
    chmodSync(project, 0o755)
    chmodSync(folder, 0o555)
    const isRoot = process.getuid?.() === 0
    if (isRoot) process.seteuid?.(65534)
    try {
      equal(await linkProgram(project), false)
    } finally {
      if (isRoot) process.seteuid?.(0)
      chmodSync(folder, 0o755)
    }
    deepEqual(readdirSync(folder), before)
    equal(run(project)[1], 'changed')
  })

  it('is not made on a read-only file system', () => {
    const link = `import { linkProgram } from '${root}/node/cli/installing/linking.ts'; console.log(await linkProgram('${project}'))`
    const readOnly = 'mount --bind -o ro "$0" "$0" && exec "$@"'
    const said = execFileSync(
      'unshare',
      ['--mount', 'sh', '-c', readOnly, project, process.execPath, '--input-type=module', '-e', link],
      { encoding: 'utf8' },
    )
    equal(said, 'false\n')
  })

  it('is copied along, without those of other sources', async () => {
    await linkProgram(project)
    put('node/part/fail.ts', "export const fail = (): void => console.log('changed')\n", 30)
    await linkProgram(project)
    const copy = join(project, 'copy')
    await copyTree(project, copy, '/usr/bin/node')
    const { folder } = linkedProgram(copy) ?? {}
    ok(folder !== undefined)
    deepEqual(readdirSync(join(copy, linkedFolder)).sort(), [folder, 'current.json'].sort())
  })

  it('leads threads to linked files and all else to the sources, and leaves strings and lines alone', async () => {
    const lines = [
      'interface Unused {}',
      "console.log(import.meta.resolve('./peer/thread/worker.ts'))",
      "console.log(new URL('a.proto', import.meta.url).href)",
      "console.log('import.meta.url')",
      'console.log(new Error().stack)',
    ]
    put('node/start.ts', lines.join('\n'))
    await linkProgram(project)
    for (const words of [[], ['daemon']]) {
      const [thread, file, text, , frame = ''] = run(project, ...words)
      equal(thread, `file://${project}/${linkedFolder}/${linkedProgram(project)?.folder}/peer-thread.cjs`)
      equal(file, `file://${project}/node/a.proto`)
      equal(text, 'import.meta.url')
      ok(frame.includes(`${project}/node/start.ts:5`), frame)
    }
  })

  it('has all that a daemon loads at once in three scripts, and not much more than today', async function () {
    this.timeout(180_000)
    equal(await linkProgram(root), true)
    const folder = join(root, linkedFolder, linkedProgram(root)?.folder ?? '')
    const texts = new Map(
      readdirSync(folder)
        .filter((name) => name.endsWith('.js'))
        .map((name) => [name, readFileSync(join(folder, name), 'utf8')]),
    )
    // It would load what only `fetch` needs.
    deepEqual(
      [...texts].filter(([, text]) => /^import .* from ["']node:/m.test(text)).map(([name]) => name),
      [],
    )
    const scripts = ['daemon.js', 'peer-thread.js', 'log-writer.js'].map((name) => texts.get(name) ?? '')
    // V8 would take two bytes for each letter.
    deepEqual(
      scripts.map((text) => /[^\0-\x7f]/.exec(text)?.[0]),
      [undefined, undefined, undefined],
    )
    const bytes = scripts.reduce((sum, text) => sum + text.length, 0)
    ok(
      bytes > 3e6 && bytes < 9.5e6,
      `${bytes} bytes: packages that a daemon does not need at once are loaded by an import() of their own`,
    )
    match(execFileSync(process.execPath, [join(root, 'node/main.ts'), '--version'], { encoding: 'utf8' }), /^shoal \d/)
  })

  it('loads only the command that runs', async function () {
    this.timeout(180_000)
    equal(await linkProgram(root), true)
    const folder = join(root, linkedFolder, linkedProgram(root)?.folder ?? '')
    const textOf = (part: string): string => readFileSync(join(folder, `${part}.js`), 'utf8')
    const verbsIn = (part: string): readonly string[] =>
      [...textOf(part).matchAll(/"node\/cli\/verbs\/([\w/-]+)\.ts"\(\)/g)].map(([, name = '']) => name).sort()
    deepEqual(verbsIn('version'), ['run-daemon'])
    deepEqual(verbsIn('help'), ['help/outline', 'run-daemon'])
    deepEqual(verbsIn('services'), ['logs', 'run-daemon', 'services/access', 'services/lifecycle', 'services/verbs'])
    ok(textOf('services').length < 1.2e6, 'the verbs for services import something large')

    const tell = 'data:text/javascript,process.on("exit", () => console.log(process.moduleLoadList.join()))'
    const help = execFileSync(process.execPath, ['--import', tell, join(root, 'node/main.ts')], { encoding: 'utf8' })
    ok(help.startsWith(readFileSync(join(root, 'test/golden/cli/help.txt'), 'utf8')), help)
    deepEqual(help.match(/NativeModule (tls|crypto|http),/g), null)
  })
})
