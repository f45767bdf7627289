// Finds the files that processes have open or mapped. inotify reports writes through mmap and asynchronous I/O only
// when the file is closed. Source: proc_pid_fd(5), proc_pid_maps(5), proc_pid_mountinfo(5).
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { expecting } from '../../../../platform/failures.ts'
import { unescaped } from '../../../../platform/files/mount-points.ts'
import type { Entry } from '../staging/plan.ts'

function unlessGone<T>(act: () => T): T | undefined {
  try {
    return act()
  } catch (error) {
    // A process that is ending has no mount table, and its files belong to the machine's root.
    return expecting(['ENOENT', 'ESRCH', 'EINVAL', 'EACCES', 'ESTALE', 'ENOTCONN'], undefined)(error)
  }
}

const textOf = (pid: number, file: string): string =>
  unlessGone(() => readFileSync(`/proc/${pid}/${file}`, 'latin1')) ?? ''

function* openPaths(pid: number, isWanted: (entry: Entry) => boolean): Generator<string> {
  for (const descriptor of unlessGone(() => readdirSync(`/proc/${pid}/fd`)) ?? []) {
    const link = `/proc/${pid}/fd/${descriptor}`
    const entry = unlessGone(() => statSync(link))
    if (entry?.isFile() === true && isWanted(entry)) yield unlessGone(() => readlinkSync(link, 'latin1')) ?? ''
  }
  const sharedMappings = textOf(pid, 'maps').matchAll(/^\S+ ...s [^/\n]*(\/[^\n]*)/gm)
  for (const [, path = ''] of sharedMappings) yield path.replaceAll('\\012', '\n')
}

function mountsOf(pid: number): readonly { readonly root: string; readonly target: string }[] {
  const lines = textOf(pid, 'mountinfo').matchAll(/^\d+ \d+ \S+ ([^ ]+) ([^ ]+)/gm)
  return Array.from(lines, ([, root = '', target = '']) => ({ root: unescaped(root), target: unescaped(target) }))
}

/**
 * Relative paths under which a volume may have the open files of these processes. A container can mount any part of a
 * volume anywhere, so these are all endings of a file's path in the container and in its file system.
 */
export function openFileCandidates(pids: readonly number[], isWanted: (entry: Entry) => boolean): ReadonlySet<string> {
  const paths = new Set<string>()
  for (const pid of pids) {
    const open = new Set(openPaths(pid, isWanted))
    const mounts = open.size === 0 ? [] : mountsOf(pid)
    for (const path of open) {
      paths.add(path)
      for (const { root, target } of mounts)
        if (`${path}/`.startsWith(`${target}/`)) paths.add(root + path.slice(target.length))
    }
  }
  return new Set([...paths].flatMap(endingsOf))
}

function endingsOf(path: string): readonly string[] {
  const names = path.split('/').filter((name) => name !== '' && name !== '..')
  return names.map((_, index) => names.slice(index).join('/'))
}
