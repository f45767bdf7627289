// The launcher where npm has put it: Node strips no types there, so what runs is a copy elsewhere, which is renewed
// with each installation.
import { equal, match } from 'node:assert/strict'
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { spawnSync } from 'node:child_process'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

const launcher = join(import.meta.dirname, '../../../../shoal')

describe('cli / installing / launcher', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-launcher-'))
  after(() => rmSync(folder, { recursive: true }))

  const installed = join(folder, 'lib/node_modules/shoal')
  const put = (path: string, text: string): void => {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text)
  }
  /** What npm does, be it the first time or not: a new folder with new files. */
  const install = (version: string, packages: string): void => {
    rmSync(installed, { recursive: true, force: true })
    for (const part of ['docs', 'protocol', 'sim']) put(join(installed, part, 'file'), '')
    put(join(installed, 'package.json'), '{ "type": "module" }')
    put(
      join(installed, 'node/main.ts'),
      `import { name } from 'helper'\nconst version: string = '${version}'\nconsole.log(version, name, import.meta.dirname, process.argv.slice(2).join())`,
    )
    copyFileSync(launcher, join(installed, 'shoal'))
    put(join(packages, 'helper/package.json'), '{ "type": "module", "exports": "./main.js" }')
    put(join(packages, 'helper/main.js'), "export const name = 'helped'")
    const node = join(packages, `node-linux-${process.arch}/bin/node`)
    mkdirSync(dirname(node), { recursive: true })
    rmSync(node, { force: true })
    symlinkSync(process.execPath, node)
  }
  const run = (...args: readonly string[]): string => {
    const { stdout, stderr } = spawnSync('sh', [join(installed, 'shoal'), ...args], {
      env: { ...process.env, XDG_CACHE_HOME: join(folder, 'cache'), SHOAL_HOME: join(folder, 'home') },
      encoding: 'utf8',
    })
    equal(stderr, '')
    return stdout
  }

  it('runs a copy outside of node_modules, of what was installed last', () => {
    install('one', join(installed, 'node_modules'))
    match(run('a', 'b c'), /^one helped \S+\/cache\/shoal\/[\d-]+\/node a,b c\n$/)
    install('two', join(installed, 'node_modules'))
    match(run(), /^two helped /)
    equal(readdirSync(join(folder, 'cache/shoal')).filter((name) => !name.endsWith('.lock')).length, 1)
  })

  it('finds the packages that npm has put beside it', () => {
    install('three', join(folder, 'lib/node_modules'))
    match(run(), /^three helped /)
  })
})
