// The line of a home, or of a machine that stands in none: a port in the yard, and what lies between it and its bridge.
// A good line is the port on the bridge. A bad one leads through a process (line-main.ts). One that is down leads
// nowhere, and its far end keeps its carrier, as when the fault is with the provider.
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { dirname, join } from 'node:path'
import { ip, startUntilReady } from './commands.ts'
import type { YardConfig } from './layout.ts'
import { goodLine, isGood, type LineQuality } from './line-quality.ts'
import { daemonFlags } from '../../platform/memory/node-flags.ts'

/** What is to change of a line; the rest stays. */
export interface LineChange extends Partial<LineQuality> {
  readonly isUp?: boolean
}

type Program = Pick<YardConfig, 'node' | 'main'>

/**
 * Linux answers ARP for any of its addresses on any device. If a loose port or the bridge of a bad line did, the far
 * end would send its frames to that device, and so past the line.
 */
const withoutArp = 'arp off'

/** One line. It outlives its port, which goes with a machine that is killed. */
export class Line {
  readonly #program: Program
  readonly #port: string
  readonly #bridge: string
  /** Joins the port to the process of a bad line. */
  readonly #farBridge: string
  #quality = goodLine
  #isUp = true
  #carrier: ChildProcess | undefined

  constructor(program: Program, port: string, bridge: string) {
    this.#program = program
    this.#port = port
    this.#bridge = bridge
    this.#farBridge = `${port}-bad`
  }

  get isUp(): boolean {
    return this.#isUp
  }

  /** Puts the port, which must exist, where the state of the line wants it. */
  async plugIn(): Promise<void> {
    const bridge = this.#carrier === undefined ? this.#bridge : this.#farBridge
    await ip(undefined, `link set ${this.#port} ${withoutArp} ${this.#isUp ? `master ${bridge}` : 'nomaster'}`)
  }

  /** `hasPort`: whether the port is in the yard now. */
  async change({ isUp = this.#isUp, ...qualities }: LineChange, hasPort: boolean): Promise<void> {
    this.#isUp = isUp
    if (Object.keys(qualities).length > 0) {
      const quality = { ...this.#quality, ...qualities }
      await this.#stopCarrier(hasPort)
      if (!isGood(quality)) await this.#startCarrier(quality)
    }
    if (hasPort) await this.plugIn()
  }

  async #stopCarrier(hasPort: boolean): Promise<void> {
    const carrier = this.#carrier
    if (carrier === undefined) return
    this.#carrier = undefined
    this.#quality = goodLine
    // Packets go on while the next process starts.
    if (hasPort) await this.plugIn()
    if (carrier.kill('SIGKILL')) await once(carrier, 'exit')
    await ip(undefined, `link del ${this.#farBridge}`)
  }

  async #startCarrier(quality: LineQuality): Promise<void> {
    const near = `${this.#port}-near`
    const far = `${this.#port}-far`
    const script = join(dirname(this.#program.main), 'cli/machines/line-main.ts')
    const args = [...daemonFlags, script, near, far, JSON.stringify(quality)]
    this.#carrier = await startUntilReady('make a bad line, which needs /dev/net/tun', this.#program.node, args)
    this.#quality = quality
    await ip(
      undefined,
      `link add ${this.#farBridge} ${withoutArp} up type bridge`,
      `link set ${near} master ${this.#bridge} up`,
      `link set ${far} master ${this.#farBridge} up`,
    )
  }
}
