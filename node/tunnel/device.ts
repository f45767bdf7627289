// The WireGuard device itself: the kernel's, else that of wireguard-go, which outlives the daemon as Pods do. Both are
// driven by `wg`. It knows nothing of paths.
import { accessSync, constants, existsSync } from 'node:fs'
import type { Endpoint } from '../../protocol/paths/types.ts'
import { messageOf } from '../base/errors.ts'
import { commandFailed } from '../network/errors.ts'
import { runCommand } from '../platform/processes.ts'
import { type CommandResult, killedStatus, unstartedStatus } from '../platform/standing-shells.ts'
import { deviceUnreadable, noWireGuard, tunnelPortTaken } from './errors.ts'
import { commandTimeoutMs, hungDeviceMs } from './limits.ts'
import { deviceName, type TunnelSettings, userspaceSocket } from './types.ts'

/** What the device says of one peer. */
export interface DevicePeer {
  readonly key: string
  readonly endpoint: Endpoint | undefined
  readonly allowed: readonly string[]
  readonly hasHandshake: boolean
  readonly receivedBytes: number
}

export interface DeviceState {
  readonly publicKey: string
  readonly port: number
  readonly peers: readonly DevicePeer[]
}

/** What Debian and Ubuntu have called the program of the package wireguard-go. */
const userspacePrograms = ['wireguard-go', 'wireguard']
/** Standing shells start programs behind the daemon; this one carries the heartbeats, so it comes before it. */
const aheadNice = -10
/**
 * For sh, in a session of its own. Outside a service's control group the kernel shares processors between sessions
 * first (sched(7), autogroups), and a new one has the usual weight whatever its processes' nice values are. Not every
 * kernel has autogroups.
 */
const startAhead = `{ echo ${aheadNice} > /proc/self/autogroup; } 2> /dev/null; exec nice -n ${aheadNice} "$@"`

const run = (program: string, ...args: readonly string[]): ReturnType<typeof runCommand> =>
  runCommand(program, args, { timeoutMs: commandTimeoutMs })

/**
 * Gives wg pipes in place of the sockets that Node's children get. In an LXC container, Ubuntu's AppArmor profile for
 * wg turns inherited sockets into /dev/null: it would print nothing, and read no key.
 */
const printing = 'said=$(wg "$@" 2>&1); status=$?; printf %s "$said"; exit $status'
const reading = printing.replace('wg', 'cat | wg')

/** The result's `stdout` has the messages too. With a signal, a wg that hangs ends along with its shell. */
const wg = (args: readonly string[], timeoutMs: number, input = ''): Promise<CommandResult> =>
  runCommand('sh', ['-c', input === '' ? printing : reading, 'sh', ...args], {
    input,
    timeoutMs,
    signal: new AbortController().signal,
  })

/** Leaves out the lines of a dump, which has the private key. */
function complaintOf({ status, stdout, stderr }: CommandResult): string {
  if (status === killedStatus) return 'it does not respond'
  const lines = `${stdout}\n${stderr}`.split('\n').filter((line) => line !== '' && !line.includes('\t'))
  return lines.at(-1) ?? `it exited with status ${status} and no usable output`
}

/** Whether a device has that name. Asks no program. */
export const hasDevice = (): boolean => existsSync(`/proc/sys/net/ipv4/conf/${deviceName}`)

/** The device's line and those of its peers. */
const dumpShape = /^\S+\t\S+\t\d+\t\S+(\n\S+(\t\S+){3}(\t\d+){3}\t\S+)*$/

/** Reads the output of `wg show DEVICE dump`; see wg(8). */
export function readDump(dump: string): DeviceState {
  const [own = [], ...rows] = dump
    .trim()
    .split('\n')
    .map((line) => line.split('\t'))
  const peers = rows.map(([key = '', , endpoint = '', allowed = '', handshake, received]): DevicePeer => {
    const [, host, port] = /^([\d.]+):(\d+)$/.exec(endpoint) ?? []
    return {
      key,
      endpoint: host === undefined ? undefined : { host, port: Number(port) },
      allowed: allowed === '(none)' ? [] : allowed.split(','),
      hasHandshake: Number(handshake) > 0,
      receivedBytes: Number(received),
    }
  })
  return { publicKey: own[1] ?? '', port: Number(own[2]), peers }
}

/**
 * How the device stands; undefined only if there is none, or wireguard-go hangs. Throws SHOAL_NO_WIREGUARD,
 * SHOAL_TUNNEL_UNREADABLE.
 */
export async function askDevice(timeoutMs = hungDeviceMs): Promise<DeviceState | undefined> {
  const result = await wg(['show', deviceName, 'dump'], timeoutMs)
  if (result.status === unstartedStatus) throw noWireGuard.make({ reason: 'the program wg is missing' })
  const dump = result.stdout
    .split('\n')
    .filter((line) => line.includes('\t'))
    .join('\n')
  if (result.status === 0 && dumpShape.test(dump)) return readDump(dump)
  if (!hasDevice() || (result.status === killedStatus && existsSync(userspaceSocket))) return undefined
  throw deviceUnreadable.make({ reason: complaintOf(result) })
}

/** Runs `wg set` on the device. Throws SHOAL_NETWORK_COMMAND_FAILED. */
export async function setDevice(args: readonly string[], input = ''): Promise<void> {
  if (args.length === 0) return
  const result = await wg(['set', deviceName, ...args], commandTimeoutMs, input)
  if (result.status !== 0) throw commandFailed.make({ command: 'wg set', reason: complaintOf(result) })
}

/** wireguard-go ends with its device. What is not there is no failure. */
export async function removeDevice(): Promise<void> {
  await run('ip', 'link', 'del', deviceName)
}

async function userspaceProgram(): Promise<string> {
  try {
    accessSync('/dev/net/tun', constants.R_OK | constants.W_OK)
  } catch (error) {
    throw noWireGuard.make(
      { reason: `the kernel does not provide one, and wireguard-go cannot use /dev/net/tun (${messageOf(error)})` },
      error,
    )
  }
  for (const program of userspacePrograms) if ((await run(program, '--version')).status === 0) return program
  throw noWireGuard.make({ reason: 'the kernel does not provide one, and the program wireguard-go is missing' })
}

async function createDevice(): Promise<void> {
  if ((await run('ip', 'link', 'add', deviceName, 'type', 'wireguard')).status === 0) return
  const { status, stderr } = await run('setsid', 'sh', '-c', startAhead, 'sh', await userspaceProgram(), deviceName)
  if (status !== 0) throw noWireGuard.make({ reason: `wireguard-go exited: ${stderr.trim().split('\n').at(-1) ?? ''}` })
}

/**
 * Makes the device with this key and port, or keeps the one that has them. Throws SHOAL_NO_WIREGUARD,
 * SHOAL_TUNNEL_UNREADABLE, SHOAL_NETWORK_COMMAND_FAILED.
 */
export async function ensureDevice({
  privateKey,
  publicKey,
  port,
}: Pick<TunnelSettings, 'privateKey' | 'publicKey' | 'port'>): Promise<DeviceState> {
  const found = await askDevice()
  if (found?.publicKey === publicKey && found.port === port) return found
  // One of an earlier life of this machine has other addresses as well.
  await removeDevice()
  await createDevice()
  await setDevice(['private-key', '/dev/stdin', 'listen-port', String(port)], privateKey)
  return { publicKey, port, peers: [] }
}

/** Throws unless this machine can have the device, and wg can read it. Leaves nothing behind. */
export async function checkDevice(): Promise<void> {
  if ((await askDevice()) !== undefined) return
  await createDevice()
  await askDevice().finally(removeDevice)
}

/** The error for a device that could not come up, if it says that the port is taken. */
export const portError = (error: unknown, port: number): unknown =>
  /Address already in use/i.test(messageOf(error)) ? tunnelPortTaken.make({ port }, error) : error
