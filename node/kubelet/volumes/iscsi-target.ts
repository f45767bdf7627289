// Sessions with iSCSI targets, through Debian's open-iscsi: login, the disk that it brings, and logout. Which programs
// are called, and in what order, is what Kubernetes' own plugin does, so that machines look alike. Where the disk is
// says sysfs, which needs no udev.
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ifMissing } from '../../platform/failures.ts'
import { runCommand } from '../../platform/processes.ts'
import { volumeFailed } from '../errors.ts'
import { mountTimeoutMs } from '../limits.ts'

/** A disk of a target, as a volume names it. */
export interface IscsiDisk {
  readonly iqn: string
  readonly lun: number
  /** With their ports; any of them leads to the disk. */
  readonly portals: readonly string[]
  readonly iface: string
}

/** What proves who logs in: settings of open-iscsi with their values. */
export type Credentials = readonly (readonly [setting: string, value: string])[]

/** Where the kernel says which sessions there are. */
export const sessionsFolder = '/sys/class/iscsi_session'
const isThere = 15
const isNowhere = 21

const firstLine = (path: string): Promise<string> => readFile(path, 'utf8').then((text) => text.trim(), ifMissing(''))
const list = (path: string): Promise<readonly string[]> => readdir(path).catch(ifMissing([]))

async function sessionsWith(iqn: string, sys: string): Promise<readonly string[]> {
  const all = await Promise.all(
    (await list(sys)).map(async (name) =>
      (await firstLine(join(sys, name, 'targetname'))) === iqn ? [join(sys, name)] : [],
    ),
  )
  return all.flat()
}

/** Whether this machine has a session with the target. */
export const hasSession = async (iqn: string, sys = sessionsFolder): Promise<boolean> =>
  (await sessionsWith(iqn, sys)).length > 0

/** The device of a disk whose target is logged in to. With multipath it is the one that joins all ways. */
export async function deviceOf({ iqn, lun }: IscsiDisk, sys = sessionsFolder): Promise<string | undefined> {
  for (const session of await sessionsWith(iqn, sys)) {
    for (const target of (await list(join(session, 'device'))).filter((name) => name.startsWith('target'))) {
      const at = (await list(join(session, 'device', target))).find(
        (name) => /^\d+:\d+:\d+:\d+$/.test(name) && name.endsWith(`:${lun}`),
      )
      const block = at === undefined ? undefined : join(session, 'device', target, at, 'block')
      const [name] = block === undefined ? [] : await list(block)
      if (block === undefined || name === undefined) continue
      const joined = (await list(join(block, name, 'holders'))).find((holder) => holder.startsWith('dm-'))
      return `/dev/${joined ?? name}`
    }
  }
  return undefined
}

async function iscsi(
  volume: string,
  args: readonly string[],
  signal: AbortSignal | undefined,
  expected: readonly number[] = [],
): Promise<void> {
  const { status, stderr, stdout } = await runCommand('iscsiadm', args, {
    timeoutMs: mountTimeoutMs,
    ...(signal === undefined ? {} : { signal }),
  })
  if (status === 0 || expected.includes(status)) return
  const reason =
    status === 127
      ? 'this node has no iscsiadm: install it there (apt install open-iscsi)'
      : (stderr.trim() || stdout.trim() || `no response within ${mountTimeoutMs / 1000} s`).replaceAll(
          /\s*\n\s*/g,
          '; ',
        )
  throw volumeFailed.make({ volume, reason: `iscsi: ${reason}` })
}

/**
 * Logs in by every portal that answers, and looks for new disks where there is a session. Throws volumeFailed if none
 * does.
 */
export async function logIn(
  volume: string,
  { iqn, portals, iface }: IscsiDisk,
  credentials: Credentials,
  signal: AbortSignal,
): Promise<void> {
  let failure: unknown
  let isIn = false
  for (const portal of portals) {
    const node = ['-m', 'node', '-p', portal, '-T', iqn, '-I', iface]
    try {
      // Known to open-iscsi without asking the server for its list: that needs credentials of its own.
      await iscsi(volume, [...node, '-o', 'new'], signal)
      // After a reboot the kubelet logs in, not the system.
      for (const [setting, value] of [['node.startup', 'manual'], ...credentials] as const)
        await iscsi(volume, [...node, '-o', 'update', '-n', setting, '-v', value], signal)
      await iscsi(volume, [...node, '--login'], signal, [isThere])
      await iscsi(volume, [...node, '--rescan'], signal)
      isIn = true
    } catch (error) {
      if (!volumeFailed.is(error)) throw error
      failure = error
    }
  }
  if (!isIn) throw failure
}

/** Logs out by every portal, and has open-iscsi forget the target. */
export async function logOut(volume: string, { iqn, portals, iface }: IscsiDisk): Promise<void> {
  for (const portal of portals) {
    const node = ['-m', 'node', '-p', portal, '-T', iqn, '-I', iface]
    await iscsi(volume, [...node, '--logout'], undefined, [isNowhere])
    await iscsi(volume, [...node, '-o', 'delete'], undefined, [isNowhere])
  }
}
