// Small disks with a file system of a given type, in files. Needs the machine's root, for loop devices.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export const fileSystems = ['ext4', 'xfs', 'btrfs'] as const
export type FileSystem = (typeof fileSystems)[number]

export interface Disk {
  /** Where it is mounted. */
  readonly folder: string
  remove(): void
}

/** XFS wants 300 MiB at least. Only what is written takes room. */
export function makeDisk(type: FileSystem, mebibytes: number, mkfsOptions: readonly string[] = []): Disk {
  const home = mkdtempSync(join(tmpdir(), 'shoal-disk-'))
  const [image, folder] = [join(home, 'image'), join(home, 'mounted')]
  mkdirSync(folder)
  execFileSync('truncate', ['--size', `${mebibytes}M`, image])
  execFileSync(`mkfs.${type}`, ['-q', ...mkfsOptions, image], { stdio: 'pipe' })
  execFileSync('mount', ['-o', 'loop', image, folder])
  return {
    folder,
    remove: () => {
      execFileSync('umount', ['--lazy', folder])
      rmSync(home, { recursive: true })
    },
  }
}
