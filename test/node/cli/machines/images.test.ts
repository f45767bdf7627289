// Images from packages, with a cache that holds them already: what is in the archive, and that it is made once.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildImage, type ImageRecipe, nginxRecipe, pauseRecipe } from '../../../../node/cli/machines/images.ts'
import { yardFailed } from '../../../../node/cli/errors.ts'

/** A Debian package with these files. */
function makePackage(folder: string, name: string, files: { readonly [path: string]: string }): void {
  const root = mkdtempSync(join(tmpdir(), 'shoal-package-'))
  mkdirSync(join(root, 'DEBIAN'))
  writeFileSync(join(root, 'DEBIAN/control'), `Package: ${name}\nVersion: 1\nArchitecture: all\nMaintainer: Nobody <n@example.org>\nDescription: test\n`)
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(join(root, path, '..'), { recursive: true })
    writeFileSync(join(root, path), text)
  }
  execFileSync('dpkg-deb', ['--root-owner-group', '-Zgzip', '-b', root, join(folder, `${name}_1_all.deb`)], { stdio: 'ignore' })
  rmSync(root, { recursive: true })
}

const tar = (...args: readonly string[]): string => execFileSync('tar', [...args], { encoding: 'utf8' })

describe('cli / machines / images', () => {
  let folder: string
  let cache: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-images-'))
    cache = join(folder, 'cache')
    mkdirSync(cache)
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  it('is a docker archive with one layer and a configuration that names it', async () => {
    makePackage(cache, 'busybox-static', { 'usr/bin/busybox': 'BUSYBOX', 'usr/share/doc/busybox/copyright': 'text' })
    const archive = join(folder, 'pause.tar')
    await buildImage(pauseRecipe, archive, cache)
    const manifest = JSON.parse(tar('-xOf', archive, 'manifest.json')) as readonly { readonly Config: string; readonly RepoTags: readonly string[]; readonly Layers: readonly string[] }[]
    deepEqual(manifest.map((image) => [image.RepoTags, image.Layers]), [[['registry.k8s.io/pause:3.6'], ['layer.tar']]])
    const config = JSON.parse(tar('-xOf', archive, manifest[0]?.Config ?? ''))
    deepEqual(config.config.Entrypoint, pauseRecipe.entrypoint)
    execFileSync('tar', ['-xf', archive, '-C', folder, 'layer.tar'])
    deepEqual(config.rootfs.diff_ids, [`sha256:${createHash('sha256').update(readFileSync(join(folder, 'layer.tar'))).digest('hex')}`])
    const names = tar('-tf', join(folder, 'layer.tar')).split('\n')
    for (const name of ['./bin/sleep', './bin/busybox', './etc/nsswitch.conf']) ok(names.includes(name), name)
    ok(!names.some((name) => name.includes('copyright')))
    const before = statSync(archive).mtimeMs
    await buildImage(pauseRecipe, archive, cache)
    equal(statSync(archive).mtimeMs, before)
  })

  describe('from an archive of packages', () => {
    const path = process.env['PATH']
    let release: string
    beforeEach(() => {
      release = join(folder, 'release')
      mkdirSync(release)
      makePackage(release, 'busybox-static', { 'usr/bin/busybox': 'BUSYBOX' })
      makePackage(release, 'newer', { newer: '' })
      process.env['PATH'] = `${release}:${path}`
    })
    afterEach(() => void (process.env['PATH'] = path))
    const program = (name: string, script: string): void => writeFileSync(join(release, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    /** Options come in pairs before the word that says what to do; `install` says what apt would, `download` takes exactly that. */
    const apt = (lists: string): string => `status= lists=
      while :; do case $1 in -o) case $2 in Dir::State::lists=*) lists=\${2#*=} ;; Dir::State::status=*) status=\${2#*=} ;; esac; shift 2 ;; --*) shift ;; *) break ;; esac; done
      word=$1; shift
      [ "$word" = update ] && exec touch "$lists/fresh"
      ${lists}
      if [ "$word" = install ]; then [ "$status" = /dev/null ] || exit 1; for name in "$@" newer; do echo "Inst $name (1 Debian:12/stable [all])"; done; exit; fi
      for name; do [ "\${name#*=}" = 1 ] && cp ${release}/"\${name%=*}"_* . || exit; done`

    it('takes what apt would install, of several names as well, in the place of what is there', async () => {
      program('apt-get', apt(''))
      writeFileSync(join(cache, 'busybox-static_0_all.deb'), 'of another release')
      await buildImage({ ...pauseRecipe, packages: ['busybox-static', 'newest | newer | old'] }, join(folder, 'some.tar'), cache)
      deepEqual(readdirSync(cache), ['busybox-static_1_all.deb', 'newer_1_all.deb'])
      ok(tar('-xOf', join(folder, 'some.tar'), 'layer.tar').includes('./newer'))
    })

    it('goes on without a dead source, and names it if a package is then missing', async () => {
      const failingUpdate = '{ touch "$lists/fresh"; echo "E: dead source" >&2; exit 100; }'
      program('apt-get', apt('[ -e "$lists/fresh" ] || exit 100').replace('exec touch "$lists/fresh"', failingUpdate))
      await buildImage(pauseRecipe, join(folder, 'some.tar'), cache)
      ok(existsSync(join(folder, 'some.tar')))
      const lacking = { ...pauseRecipe, packages: ['absent'] }
      await rejects(buildImage(lacking, join(folder, 'other.tar'), cache), /dead source[^]*absent/)
    })

    it('reads lists of its own when those of the system are missing or old', async () => {
      program('apt-get', apt(`[ -e "$lists/fresh" ] || { echo "E: Unable to locate package" >&2; exit 100; }`))
      await buildImage(pauseRecipe, join(folder, 'some.tar'), cache)
      ok(existsSync(join(cache, 'busybox-static_1_all.deb')))
    })
  })

  it('is made anew when its recipe has changed since', async () => {
    makePackage(cache, 'busybox-static', { 'usr/bin/busybox': 'BUSYBOX' })
    const archive = join(folder, 'pause.tar')
    const command = (): unknown => {
      const [manifest] = JSON.parse(tar('-xOf', archive, 'manifest.json'))
      return JSON.parse(tar('-xOf', archive, manifest.Config)).config.Cmd
    }
    await buildImage(pauseRecipe, archive, cache)
    deepEqual(command(), [])
    await buildImage({ ...pauseRecipe, command: ['newer'] }, archive, cache)
    deepEqual(command(), ['newer'])
  })

  it("gives nginx the real image's stop signal, logs on the standard streams, and Debian's libraries where programs look", () => {
    equal(nginxRecipe.stopSignal, 'SIGQUIT')
    const root = join(folder, 'root')
    const files = { 'usr/bin/busybox': 'B', 'usr/sbin/nginx': 'N', 'lib/x86_64-linux-gnu/libc.so.6': 'C', 'usr/lib/x86_64-linux-gnu/libpcre.so': 'P', 'lib64/ld.so': 'L' }
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(join(root, path, '..'), { recursive: true })
      writeFileSync(join(root, path), text)
    }
    nginxRecipe.finish(root)
    equal(readFileSync(join(root, 'lib/x86_64-linux-gnu/libc.so.6'), 'utf8'), 'C')
    equal(readFileSync(join(root, 'lib/x86_64-linux-gnu/libpcre.so'), 'utf8'), 'P')
    equal(readFileSync(join(root, 'lib64/ld.so'), 'utf8'), 'L')
    ok(readFileSync(join(root, 'etc/nginx/nginx.conf'), 'utf8').includes('listen 80;'))
    equal(execFileSync('readlink', [join(root, 'var/log/nginx/access.log')], { encoding: 'utf8' }), '/dev/stdout\n')
  })

  it('nginx listens on IPv6 where the container has it, and is the first process itself', () => {
    const addresses = join(folder, 'if_inet6')
    const start = (): void => {
      const [shell = '', ...args] = nginxRecipe.entrypoint.map((part) => part.replaceAll('/proc/net/if_inet6', addresses).replaceAll('/etc/nginx', folder))
      const { pid, stdout, stderr } = spawnSync(shell, [...args, 'sh', '-c', 'echo $$ "$1"', 'sh', 'daemon off;'], { encoding: 'utf8' })
      deepEqual([stdout, stderr], [`${pid} daemon off;\n`, ''])
    }
    start()
    equal(existsSync(join(folder, 'listen-ipv6.conf')), false)
    writeFileSync(addresses, '')
    start()
    equal(readFileSync(join(folder, 'listen-ipv6.conf'), 'utf8'), 'listen [::]:80;\n')
  })

  it('says which image could not be made, and leaves nothing half', async () => {
    const broken: ImageRecipe = { ...pauseRecipe, name: 'example.org/broken:1', packages: ['broken'] }
    writeFileSync(join(cache, 'broken_1_all.deb'), 'no package')
    const archive = join(folder, 'broken.tar')
    const failure = await buildImage(broken, archive, cache).catch((error: unknown) => error)
    ok(yardFailed.is(failure) && failure.message.includes('make the image example.org/broken:1'))
    equal(statSync(archive, { throwIfNoEntry: false }), undefined)
  })
})
