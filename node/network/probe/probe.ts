// A probe stands in for a Pod in the network check of `shoal doctor`: a process in a network namespace of its own,
// wired to the Pods' bridge as CNI wires a Pod. It needs no image and no quorum. Only the process holds the namespace,
// and it ends with the daemon, so nothing can be left behind.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Dialogue } from '../../platform/dialogue.ts'
import { runCommand } from '../../platform/processes.ts'
import { probeFailed } from '../errors.ts'
import { ip } from '../iproute.ts'
import { commandTimeoutMs } from '../limits.ts'
import { bridgeName, networkName } from '../overlay/cni.ts'
import { gatewayOf, hardwareAddress } from '../overlay/ranges.ts'
import { probeAddress } from './plan.ts'
import type { ProbeResult, ProbeTask } from './types.ts'

/** The Pod network of this machine. */
export interface ProbeOptions extends Pick<ProbeTask, 'dnsAddress' | 'service'> {
  readonly podCidr: string
  readonly mtu: number
  readonly ipamDirectory: string
  /** Addresses that Pods may get back, or that are fenced, even if they are not reserved. */
  readonly avoided: readonly string[]
}

/** A probe that runs. */
export interface Probe {
  readonly address: string
  /** Tries DNS, the Service, and the probes at these addresses. Throws SHOAL_NETWORK_PROBE_FAILED. */
  run(targets: readonly string[], seconds: number): Promise<ProbeResult>
  /** Returns whether it has run until now. */
  stop(): Promise<boolean>
}

/** Tells a probe's hardware address from those of Shoal's devices. */
const hardwareKind = 3

/** The addresses of this daemon's probes. */
const inUse = new Set<string>()

function takeAddress({ podCidr, ipamDirectory, avoided }: ProbeOptions): string {
  const folder = join(ipamDirectory, networkName)
  const reserved = existsSync(folder) ? readdirSync(folder) : []
  const lastFile = join(folder, 'last_reserved_ip.0')
  const lastGiven = existsSync(lastFile) ? readFileSync(lastFile, 'utf8').trim() : ''
  const address = probeAddress(podCidr, new Set([...reserved, ...avoided, ...inUse]), lastGiven)
  if (address === undefined) throw probeFailed.make({ reason: 'too few Pod addresses are free' })
  inUse.add(address)
  return address
}

async function ask(child: Dialogue, line: string): Promise<string> {
  const { kind, text } = await child.ask(line, commandTimeoutMs)
  if (kind !== 'answer') throw probeFailed.make({ reason: text.trim() || 'its process exited' })
  return text
}

const deviceOf = (pid: string): string => `vethp${pid}`

async function wire(pid: string, address: string, { podCidr, mtu }: ProbeOptions): Promise<void> {
  const size = ['mtu', String(mtu)]
  const otherEnd = ['name', 'eth0', 'address', hardwareAddress(address, hardwareKind), ...size, 'netns', pid]
  await ip('link', 'add', deviceOf(pid), ...size, 'master', bridgeName, 'up', 'type', 'veth', 'peer', ...otherEnd)
  const input = `link set eth0 up
addr add ${address}/${podCidr.split('/')[1]} dev eth0
route add default via ${gatewayOf(podCidr)}
`
  const inside = ['--target', pid, '--net', 'ip', '-batch', '-']
  const { status, stderr } = await runCommand('nsenter', inside, { input, timeoutMs: commandTimeoutMs })
  if (status !== 0) throw probeFailed.make({ reason: stderr.trim() })
}

/** Starts a probe. Throws SHOAL_NETWORK_PROBE_FAILED, SHOAL_NETWORK_COMMAND_FAILED. */
export async function startProbe(options: ProbeOptions): Promise<Probe> {
  const { dnsAddress, service } = options
  const address = takeAddress(options)
  const node = [process.execPath, '--no-warnings', fileURLToPath(new URL('entry.ts', import.meta.url))]
  // The daemon's environment may hold credentials.
  const child = new Dialogue({ file: 'unshare', args: ['--net', 'env', '-i', ...node], mark: / done\n/ })
  const release = (): void => {
    child.close()
    inUse.delete(address)
  }
  try {
    const pid = await ask(child, '')
    await wire(pid, address, options)
    return {
      address,
      run: async (targets, seconds) => {
        const task: ProbeTask = { dnsAddress, service, targets, seconds }
        return JSON.parse(await ask(child, `${JSON.stringify(task)}\n`))
      },
      stop: async () => {
        const hasRun = child.open
        // The kernel would remove it too, but possibly after the next probe has taken the address.
        await runCommand('ip', ['link', 'del', deviceOf(pid)], { timeoutMs: commandTimeoutMs })
        release()
        return hasRun
      },
    }
  } catch (error) {
    release()
    throw error
  }
}
