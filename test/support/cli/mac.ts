// A simulated Mac, as a folder of programs: uname and Node report macOS, sh is bash in its mode for version 3.2, awk and
// tar are those of BSD, and other tools accept only the options of POSIX. Its kernel and file system are still Linux's.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { quoted } from '../../../node/platform/standing-shells.ts'

/** Tools of POSIX.1-2024, each with the letters of those of its options that may be used. */
const posixOptions = {
  cat: 'u',
  cksum: '',
  cp: 'RPfp',
  id: 'gnu',
  ln: 'fs',
  ls: 'acdil',
  mkdir: 'mp',
  mv: 'f',
  readlink: 'n',
  rm: 'fr',
  sed: 'en',
  sleep: '',
  tail: 'cn',
  tr: 'cds',
}

const pathOf = (program: string): string =>
  execFileSync('sh', ['-c', `command -v ${program}`], { encoding: 'utf8' }).trim()

/** Runs shell scripts, such as the launcher, as macOS would. */
export class Mac {
  readonly folder = mkdtempSync(join(tmpdir(), 'shoal-mac-'))
  /** Runs the script that is its first argument. As root, /proc and /sys are empty for it. */
  readonly shell = join(this.folder, 'run')
  readonly #bin = join(this.folder, 'bin')
  readonly #faults = join(this.folder, 'faults')

  constructor() {
    // Too long to hold a socket.
    const temporary = join(this.folder, 'T'.repeat(80))
    for (const folder of [this.#bin, temporary]) mkdirSync(folder)
    writeFileSync(this.#faults, '')
    for (const [name, letters] of Object.entries(posixOptions)) {
      const refuse = `echo "${name} $word" >> ${this.#faults}; exit 64`
      const check = `for word; do case $word in -*[!${letters}0-9]*) ${refuse} ;; esac; done`
      this.install(name, `${check}\nexec ${pathOf(name)} "$@"`)
    }
    this.install('uname', 'case $1 in -m) echo arm64 ;; *) echo Darwin ;; esac')
    this.install('awk', `exec ${pathOf('original-awk')} "$@"`)
    this.install('tar', `exec ${pathOf('bsdtar')} "$@"`)
    this.install('sh', `BASH_COMPAT=32 exec ${pathOf('bash')} --posix "$@"`)
    const preload = join(import.meta.dirname, 'mac-preload.mjs')
    this.install('node', `exec ${quoted(process.execPath)} --import ${quoted(preload)} "$@"`)

    const start = `exec env PATH=${this.#bin} TMPDIR=${temporary}/ MAC_FAULTS=${this.#faults} sh "$@"`
    const hidden = `mount -t tmpfs -r none /proc && mount -t tmpfs -r none /sys && ${start}`
    const run = process.getuid?.() === 0 ? `exec unshare --mount sh -c ${quoted(hidden)} sh "$@"` : start
    writeFileSync(this.shell, `#!/bin/sh\n${run}\n`, { mode: 0o755 })
  }

  /** Adds a program, as the text of a shell script. */
  install(name: string, script: string): void {
    writeFileSync(join(this.#bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  }

  /** Adds a program that sees Linux, as a builder does in its virtual machine. Needs root. */
  installWithLinux(name: string): void {
    const start = `umount -n /proc /sys && exec ${name} "$@"`
    this.install(name, `unset TMPDIR; PATH=/usr/sbin:/usr/bin exec unshare --mount sh -c ${quoted(start)} sh "$@"`)
  }

  /** What was used that a Mac lacks. */
  faults(): readonly string[] {
    return readFileSync(this.#faults, 'utf8').split('\n').slice(0, -1)
  }

  remove(): void {
    rmSync(this.folder, { recursive: true })
  }
}
