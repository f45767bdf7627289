// Makes container images from Debian packages, without a registry and without root: the sandbox's pause image and the web
// server of the demo. A docker archive is a tar of a root file system and a little JSON; containerd imports it.
// It only builds archives; loading them is the kubelet's work.
import { createHash } from 'node:crypto'
import { copyFileSync, createReadStream, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { replaceFile } from '../../platform/files/atomic-write.ts'
import { runCommand } from '../../platform/processes.ts'
import { yardFailed } from '../errors.ts'

/** What an image runs, in the words of an image's configuration. */
export interface ImageRecipe {
  /** Full name with tag. */
  readonly name: string
  /** Debian packages with everything that they need at run time. Of `one | another` it is the one that the others need. */
  readonly packages: readonly string[]
  readonly entrypoint: readonly string[]
  readonly command: readonly string[]
  readonly stopSignal: string
  readonly environment: readonly string[]
  /** Last touches on the unpacked root file system. */
  readonly finish: (rootFolder: string) => void
}

const busyboxApplets = ['sh', 'sleep', 'cat', 'echo', 'ls', 'wget', 'nslookup', 'httpd', 'date', 'wc', 'nc', 'ps', 'kill', 'id', 'hostname', 'ip', 'mkdir', 'rm', 'touch', 'grep', 'sed', 'head', 'tail', 'env', 'true', 'false', 'test', 'mount', 'df', 'vi', 'stat', 'dd', 'tar', 'sync', 'seq', 'printf', 'chmod', 'chown', 'readlink', 'ln', 'cp', 'mv', 'find', 'tr', 'cut', 'sort', 'uniq', 'awk', 'expr', 'basename', 'dirname', 'md5sum', 'sha256sum', 'yes', 'timeout', 'time', 'uptime', 'free', 'top', 'whoami', 'ping', 'traceroute', 'netstat', 'ifconfig', 'route', 'telnet', 'more', 'less', 'od', 'xxd', 'base64', 'pwd']

const write = (root: string, path: string, text: string): void => {
  mkdirSync(join(root, path, '..'), { recursive: true })
  writeFileSync(join(root, path), text)
}

function busyboxLinks(root: string): void {
  mkdirSync(join(root, 'bin'), { recursive: true })
  for (const applet of busyboxApplets) {
    const path = join(root, 'bin', applet)
    if (!existsSync(path)) symlinkSync('busybox', path)
  }
}

const accounts = 'root:x:0:0:root:/root:/bin/sh\nwww-data:x:33:33:www-data:/var/www:/bin/false\nnobody:x:65534:65534:nobody:/:/bin/false\n'
const groups = 'root:x:0:\nadm:x:4:\ntty:x:5:\nwww-data:x:33:\nnogroup:x:65534:\n'

function baseFiles(root: string): void {
  write(root, 'etc/passwd', accounts)
  write(root, 'etc/group', groups)
  write(root, 'etc/nsswitch.conf', 'hosts: files dns\n')
  for (const folder of ['tmp', 'root', 'var/run', 'proc', 'sys', 'dev']) mkdirSync(join(root, folder), { recursive: true })
}

const staticBusybox = (root: string): void => {
  baseFiles(root)
  // Newer releases have everything under /usr.
  mkdirSync(join(root, 'bin'), { recursive: true })
  if (!existsSync(join(root, 'bin/busybox'))) copyFileSync(join(root, 'usr/bin/busybox'), join(root, 'bin/busybox'))
  busyboxLinks(root)
}

/** A shell reaps any child while it waits for a command; `sleep` reaps none. Only process 1 inherits orphans. */
const reapOrphans = 'while [ $$ = 1 ]; do /bin/sleep 2147483647; done; exec /bin/sleep 2147483647'

/** The image every sandbox starts from: it waits, and reaps the orphans of a Pod that shares its process namespace. */
export const pauseRecipe: ImageRecipe = {
  name: 'registry.k8s.io/pause:3.6',
  packages: ['busybox-static'],
  entrypoint: ['/bin/sh', '-c', reapOrphans],
  command: [],
  stopSignal: 'SIGTERM',
  environment: [],
  finish: staticBusybox,
}

export const busyboxRecipe: ImageRecipe = {
  name: 'docker.io/library/busybox:latest',
  packages: ['busybox-static'],
  entrypoint: [],
  command: ['sh'],
  stopSignal: 'SIGTERM',
  environment: ['PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'],
  finish: staticBusybox,
}

/** As the well-known image does, it finds out where it starts, and not where it was made, whether there is IPv6 to listen on. */
const listenThenRun = 'if [ -e /proc/net/if_inet6 ]; then echo "listen [::]:80;" > /etc/nginx/listen-ipv6.conf; fi; exec "$@"'

/** A web server with the stop signal and the log to standard output of the well-known image of this name. */
export const nginxRecipe: ImageRecipe = {
  name: 'docker.io/library/nginx:latest',
  // Ubuntu 22.04 has nginx itself in nginx-light, and builds it with the older libpcre3, which Debian 13 has no more.
  packages: ['nginx-light', 'nginx', 'nginx-common', 'libc6', 'libpcre2-8-0', 'libpcre3 | libpcre2-8-0', 'libssl3t64 | libssl3', 'zlib1g', 'libzstd1', 'libcrypt1', 'libgcc-s1', 'busybox-static'],
  entrypoint: ['/bin/sh', '-c', listenThenRun, 'sh'],
  command: ['nginx', '-g', 'daemon off;'],
  stopSignal: 'SIGQUIT',
  environment: ['PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'],
  finish: (root) => {
    // Debian's merged /usr: the loader and libraries are asked for under /lib and /lib64.
    for (const folder of ['bin', 'sbin', 'lib', 'lib64']) mergeIntoUsr(root, folder)
    baseFiles(root)
    copyFileSync(join(root, 'usr/bin/busybox'), join(root, 'usr/bin/busybox.static'))
    busyboxLinks(root)
    for (const folder of ['var/log/nginx', 'var/lib/nginx', 'var/cache/nginx', 'run']) mkdirSync(join(root, folder), { recursive: true })
    symlinkSync('/dev/stdout', join(root, 'var/log/nginx/access.log'))
    symlinkSync('/dev/stderr', join(root, 'var/log/nginx/error.log'))
    write(root, 'etc/nginx/nginx.conf', nginxConfiguration)
    write(root, 'usr/share/nginx/html/index.html', '<!doctype html>\n<title>Welcome to nginx!</title>\n<h1>Welcome to nginx!</h1>\n<p>Served by a shoal.</p>\n')
  },
}

const nginxConfiguration = `user www-data;
worker_processes 1;
error_log /var/log/nginx/error.log warn;
pid /run/nginx.pid;
events { worker_connections 1024; }
http {
  include /etc/nginx/mime.types;
  access_log /var/log/nginx/access.log;
  keepalive_timeout 65;
  server {
    listen 80;
    include /etc/nginx/listen-*.conf;
    root /usr/share/nginx/html;
    index index.html;
  }
}
`

function mergeIntoUsr(root: string, folder: string): void {
  const from = join(root, folder)
  const to = join(root, 'usr', folder)
  mkdirSync(to, { recursive: true })
  if (existsSync(from)) {
    const move = (source: string, target: string): void => {
      for (const entry of readdirSync(source, { withFileTypes: true })) {
        const [a, b] = [join(source, entry.name), join(target, entry.name)]
        if (entry.isDirectory() && existsSync(b)) move(a, b)
        else renameSync(a, b)
      }
    }
    move(from, to)
    rmSync(from, { recursive: true })
  }
  symlinkSync(`usr/${folder}`, from)
}

async function must(step: string, file: string, args: readonly string[], cwd: string): Promise<string> {
  const { status, stdout, stderr } = await runCommand(file, args, { cwd })
  if (status !== 0) throw yardFailed.make({ step, reason: stderr.trim().slice(-400) })
  return stdout
}

const sha256 = async (path: string): Promise<string> => {
  const hash = createHash('sha256')
  await pipeline(createReadStream(path), hash)
  return hash.digest('hex')
}

/** What an archive depends on beside its packages: the recipe, and this file with all that `finish` uses. */
const recipeDigest = (recipe: ImageRecipe): string =>
  createHash('sha256').update(JSON.stringify(recipe)).update(readFileSync(import.meta.filename)).digest('hex')

/** The names of `one | another`. */
const alternatives = (packages: string): readonly string[] => packages.split(' | ')

/** The file of the first of them that is in the folder. */
function packageFile(folder: string, packages: string): string | undefined {
  const files = readdirSync(folder)
  return alternatives(packages).flatMap((name) => files.find((file) => file.startsWith(`${name}_`)) ?? [])[0]
}

/**
 * As `name=version` what apt would install on an empty machine. Where it knows several releases (backports, a pinned testing) what it
 * takes fits together, and the newest of each would not.
 */
async function asInstalled(packages: readonly string[], step: string, cwd: string, options: readonly string[]): Promise<readonly string[]> {
  const certain = packages.filter((each) => alternatives(each).length === 1)
  const planned = await must(step, 'apt-get', [...options, '-o', 'Dir::State::status=/dev/null', '--simulate', '--no-install-recommends', 'install', ...certain], cwd)
  const versions = new Map([...planned.matchAll(/^Inst (\S+) \((\S+)/gm)].map(([, name = '', version = '']) => [name, version]))
  // Where apt would take none of them, the first: so it says what it lacks.
  const names = packages.map((each) => alternatives(each).find((name) => versions.has(name)) ?? alternatives(each)[0] ?? each)
  return [...new Set(names)].map((name) => (versions.has(name) ? `${name}=${versions.get(name)}` : name))
}

/** Downloads packages into the cache, in the place of other versions. The system's lists may be missing, or name what the archive has no more: then by lists of our own. */
async function download(packages: readonly string[], step: string, cache: string): Promise<void> {
  const fetch = async (options: readonly string[]): Promise<void> => {
    const wanted = await asInstalled(packages, step, cache, options)
    for (const file of readdirSync(cache)) if (packages.flatMap(alternatives).some((name) => file.startsWith(`${name}_`))) rmSync(join(cache, file))
    await must(step, 'apt-get', [...options, 'download', ...wanted], cache)
  }
  try {
    await fetch([])
  } catch (error) {
    if (!yardFailed.is(error)) throw error
    const [lists, indexes] = [join(cache, 'apt/lists'), join(cache, 'apt/cache')]
    for (const folder of [lists, indexes]) mkdirSync(join(folder, 'partial'), { recursive: true })
    const own = ['-o', `Dir::State::lists=${lists}`, '-o', `Dir::Cache=${indexes}`]
    // One dead source makes the update fail, and the others may have all that we need.
    const update = await runCommand('apt-get', [...own, 'update', '-qq'], { cwd: cache })
    await fetch(own).catch((failure: unknown) => {
      if (update.status === 0 || !yardFailed.is(failure)) throw failure
      throw yardFailed.make({ step, reason: `${update.stderr.trim().slice(-400)}\n${failure.details.reason}` }, failure)
    })
  }
}

/**
 * Builds the recipe's docker archive at `archive`, unless one of the same recipe is there already: `ARCHIVE.recipe` says which
 * it was. Packages are kept in `cache`.
 */
export async function buildImage(recipe: ImageRecipe, archive: string, cache: string): Promise<void> {
  const [note, digest] = [`${archive}.recipe`, recipeDigest(recipe)]
  if (existsSync(archive) && existsSync(note) && readFileSync(note, 'utf8') === digest) return
  const step = `make the image ${recipe.name}`
  mkdirSync(cache, { recursive: true })
  mkdirSync(join(archive, '..'), { recursive: true })
  const work = mkdtempSync(join(tmpdir(), 'shoal-image-'))
  try {
    // All of them: what fits together may have changed since the others came.
    if (recipe.packages.some((each) => packageFile(cache, each) === undefined)) await download(recipe.packages, step, cache)
    const rootFolder = join(work, 'root')
    mkdirSync(rootFolder)
    for (const each of recipe.packages) await must(step, 'dpkg-deb', ['-x', join(cache, packageFile(cache, each) ?? each), rootFolder], work)
    recipe.finish(rootFolder)
    for (const folder of ['usr/share/doc', 'usr/share/man', 'usr/share/locale', 'usr/share/lintian']) rmSync(join(rootFolder, folder), { recursive: true, force: true })
    mkdirSync(join(work, 'archive'))
    const layer = join(work, 'archive', 'layer.tar')
    await must(step, 'tar', ['--owner=0', '--group=0', '--numeric-owner', '--sort=name', '--mtime=@0', '-cf', layer, '-C', rootFolder, '.'], work)
    const config = JSON.stringify({
      architecture: process.arch === 'arm64' ? 'arm64' : 'amd64',
      os: 'linux',
      config: { Entrypoint: recipe.entrypoint, Cmd: recipe.command, Env: recipe.environment, StopSignal: recipe.stopSignal, WorkingDir: '/' },
      rootfs: { type: 'layers', diff_ids: [`sha256:${await sha256(layer)}`] },
      history: [],
    })
    const configName = `${createHash('sha256').update(config).digest('hex')}.json`
    writeFileSync(join(work, 'archive', configName), config)
    writeFileSync(join(work, 'archive', 'manifest.json'), JSON.stringify([{ Config: configName, RepoTags: [recipe.name], Layers: ['layer.tar'] }]))
    await replaceFile(archive, `${archive}.part`, async (part) => {
      await must(step, 'tar', ['-cf', part, '-C', join(work, 'archive'), 'manifest.json', configName, 'layer.tar'], work)
      rmSync(note, { force: true })
    })
    writeFileSync(note, digest)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}
