// A visitor's network namespace, joined to a server's by a line that delays and loses packets. The line carries
// Ethernet frames, so TCP behaves as it does over a real distance. It needs root and /dev/net/tun.
import { type ChildProcess, execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Browser, chromium } from 'playwright-core'
import { startUntilReady } from '../../../node/cli/machines/commands.ts'
import { goodLine } from '../../../node/cli/machines/line-quality.ts'
import { sources } from './own-machine.ts'

/** The same in both directions. */
export interface Distance {
  readonly roundTripMs: number
  readonly lossPercent: number
  readonly megabitsPerSecond: number
}

/** Where the visitor reaches the server. */
export const serverAddress = '192.0.2.1'
/** Where the server sees the visitor. */
export const visitorAddress = '192.0.2.2'

const entering = (pid: number | undefined): readonly string[] => ['-t', String(pid), '-n']

/** The namespace ends with the process that carries its frames. */
export class DistantVisitor {
  readonly #carrier: ChildProcess

  private constructor(carrier: ChildProcess) {
    this.#carrier = carrier
  }

  /** `serverPid` is a process in a network namespace that the test has made. */
  static async of(serverPid: number, distance: Distance): Promise<DistantVisitor> {
    const quality = { ...goodLine, delayMs: distance.roundTripMs / 2, lossPercent: distance.lossPercent }
    const command = [process.execPath, join(sources, 'cli/machines/line-main.ts'), 'server', 'visitor']
    const carrier = await startUntilReady('make a line', 'unshare', ['--net', ...command, JSON.stringify(quality)])
    const run = (pid: number | undefined, script: string) =>
      execFileSync('nsenter', [...entering(pid), 'sh', '-ec', script])
    const setUp = (device: string, address: string): string => `
      ip address add ${address}/30 dev ${device}
      ip link set ${device} addrgenmode none
      ip link set ${device} up
      tc qdisc add dev ${device} root tbf rate ${distance.megabitsPerSecond}mbit burst 128k latency 100ms`
    try {
      run(carrier.pid, `ip link set server netns ${serverPid} ${setUp('visitor', visitorAddress)}`)
      run(serverPid, setUp('server', serverAddress))
    } catch (error) {
      carrier.kill()
      throw error
    }
    return new DistantVisitor(carrier)
  }

  /** Put before a command to run it as the visitor. */
  get prefix(): readonly string[] {
    return ['nsenter', ...entering(this.#carrier.pid)]
  }

  /** Chromium, for which `localhost` is the server. Its launcher is written to `folder`. */
  startBrowser(folder: string): Promise<Browser> {
    const executablePath = join(folder, 'chromium')
    writeFileSync(executablePath, `#!/bin/sh\nexec ${this.prefix.join(' ')} /usr/bin/chromium "$@"\n`, { mode: 0o755 })
    const resolving = `--host-resolver-rules=MAP localhost ${serverAddress}, MAP * ~NOTFOUND`
    const args = [resolving, '--no-proxy-server', '--ignore-certificate-errors', '--disable-gpu']
    return chromium.launch({ executablePath, args })
  }

  stop(): void {
    this.#carrier.kill()
  }
}
