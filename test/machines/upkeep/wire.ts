// Watches the network of two whole machines, from outside them, for packets that belong in the tunnel.
import type { ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'
import { eventually } from '../../support/eventually.ts'
import type { WholeMachines } from '../whole-machines.ts'

/** Pods, Services and the tunnel have their addresses in these networks. */
const ofCluster = 'net 10.0.0.0/8 or net fd00::/8'
/** The nodes' own ports, for WireGuard and TLS, and the ICMP that says that one is closed. */
const betweenNodes = 'ip and host 192.168.77.11 and host 192.168.77.12 and not (port (7447 or 6443 or 443) or icmp)'
/** No Service has this address. */
const probeAddress = '10.255.255.1'

/** The capture runs from {@link Wire.watch} until {@link Wire.close}. */
export class Wire {
  readonly #machines: WholeMachines
  readonly #packets: string[] = []
  #capture: ChildProcess | undefined

  constructor(machines: WholeMachines) {
    this.#machines = machines
  }

  async watch(): Promise<void> {
    const filter = `${ofCluster} or (${betweenNodes})`
    const capture = this.#machines.spawnBeside('tcpdump', '-i', 'lan', '-n', '-l', '--immediate-mode', filter)
    this.#capture = capture
    createInterface(capture.stdout).on('line', (line) => this.#packets.push(line))
    await eventually('the capture', () => String(capture.stderr.read() ?? '').includes('listening'), 60_000)
  }

  /** The unencrypted packets since the last call. It sends one itself, to be sure that the capture would show them. */
  async takeUnencrypted(): Promise<readonly string[]> {
    const isProbe = (packet: string): boolean => packet.includes(` > ${probeAddress}.`)
    await this.#machines.runAsync('m1', `echo probe > /dev/udp/${probeAddress}/9`)
    await eventually('the probe in the capture', () => this.#packets.some(isProbe), 60_000)
    return this.#packets.splice(0).filter((packet) => !isProbe(packet))
  }

  close(): void {
    this.#capture?.kill()
  }
}
