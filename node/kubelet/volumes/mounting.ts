// Mounts file systems of servers and disks, with the options that people set on their PersistentVolumes.
import { stat } from 'node:fs/promises'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { ifMissing } from '../../platform/failures.ts'
import { runCommand } from '../../platform/processes.ts'
import { killedStatus } from '../../platform/standing-shells.ts'
import { volumeFailed } from '../errors.ts'
import { mountTimeoutMs } from '../limits.ts'
import { isMountPoint } from './mount-table.ts'

/** The older way to say them, which older volumes still have. */
const optionsAnnotation = 'volume.beta.kubernetes.io/mount-options'

/** The options that a persistent volume is mounted with. Pure. */
export function mountOptionsOf(persistent: PersistentVolume | undefined): readonly string[] {
  const older = persistent?.metadata.annotations?.[optionsAnnotation]
  return older === undefined ? (persistent?.spec?.mountOptions ?? []) : older.split(',')
}

export interface WantedMount {
  /** The Pod's name for the volume. */
  readonly volume: string
  readonly type: string
  /** It must not begin with a dash: `mount` hands it to its helper as it is. */
  readonly source: string
  /** It is there already. */
  readonly folder: string
  readonly options: readonly string[]
  /** What mounts this type, if the kernel needs help, and the Debian package that has it. */
  readonly helper?: { readonly program: string; readonly debianPackage: string }
}

/** Mounts it; the signal ends the attempt. Throws volumeFailed. */
export async function mountFor(
  { volume, type, source, folder, options, helper }: WantedMount,
  signal: AbortSignal,
): Promise<void> {
  const settings = ['-t', type, ...(options.length === 0 ? [] : ['-o', options.join(',')])]
  const { status, stderr } = await runCommand('mount', [...settings, '--', source, folder], {
    timeoutMs: mountTimeoutMs,
    signal,
  })
  // One that was killed may have come to its end all the same.
  if (status === 0 || (await isMountPoint(folder))) return
  const isWithoutHelper =
    helper !== undefined &&
    (
      await Promise.all(
        ['/sbin', '/usr/sbin'].map((bin) => stat(`${bin}/${helper.program}`).catch(ifMissing(undefined))),
      )
    ).every((found) => found === undefined)
  const reason = isWithoutHelper
    ? `this node has no ${helper.program}: install it there (apt install ${helper.debianPackage})`
    : status === killedStatus
      ? `no response within ${mountTimeoutMs / 1000} s`
      : stderr.trim().replaceAll(/\s*\n\s*/g, '; ')
  throw volumeFailed.make({ volume, reason: `cannot mount ${source}: ${reason}` })
}
