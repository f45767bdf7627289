// Keeps a volume's staging folder for one instant: passes while its Pods run, until little is left, and a last one
// while they are frozen. They are done by a program (stager.ts) to which the kernel refuses to follow links: it reads
// as root, and a Pod may put a link to the machine's own files in place of a folder at any moment.
import { fileURLToPath } from 'node:url'
import { required } from '../../../../../protocol/base/assert.ts'
import { Dialogue } from '../../../../platform/dialogue.ts'
import { runCommand } from '../../../../platform/processes.ts'
import { noInstant, type Obstacle } from '../errors.ts'
import { freezeMostMs, livePassesMost, passProgressShare, saidMostChars, shortPassMs } from '../limits.ts'
import { instantStamps } from './places.ts'
import type { Answer, Step } from './stager.ts'

const stager = fileURLToPath(new URL('stager.ts', import.meta.url))

/**
 * Arguments: the folder of all volumes, the volume, and the program. It has a mount namespace of its own, and waits for
 * a pass that a killed daemon left.
 */
const withoutLinks = `
guard() {
  mount -o remount,bind,nosymfollow,nodev -- "$1" && findmnt -n -o VFS-OPTIONS -M "$1" | tail -n 1 | grep -q nosymfollow && return
  echo "links in it cannot be kept from being followed, which needs Linux 5.10 and util-linux 2.37"
  exit 1
}
volumes=$(readlink -f -- "$1") volume=$2
shift 2
mount --rbind -- "$volumes" "$volumes" && cd "$volumes" || exit
guard "$volumes"
if mountpoint -q -- "$volume"; then guard "$volumes/$volume"; fi
exec flock "${instantStamps}/$volume" "$@" "$volume"
`

/** Rejects with noInstant unless this machine has what staging needs. */
export async function checkRsync(volume: string): Promise<void> {
  const { status } = await runCommand('rsync', ['--version'])
  if (status !== 0)
    throw noInstant.make({
      volume,
      obstacle: 'program',
      reason: 'this node has no rsync: install it there (apt install rsync)',
    })
}

/** All methods reject with noInstant. */
export class Staging {
  readonly #volume: string
  readonly #program: Dialogue

  constructor(volumesDirectory: string, volume: string) {
    this.#volume = volume
    const args = [
      '--mount',
      '--propagation',
      'slave',
      'sh',
      '-c',
      withoutLinks,
      'sh',
      volumesDirectory,
      volume,
      process.execPath,
      stager,
    ]
    this.#program = new Dialogue({ file: 'unshare', args, mark: /\nanswered\.\n$/ })
  }

  /**
   * Makes passes while they get shorter. `onPass` is told before each. True if the last found nothing to do, so that no
   * freeze is needed.
   */
  async approach(onPass: () => void, signal: AbortSignal): Promise<boolean> {
    let beforeMs = Infinity
    for (let count = 1; ; count++) {
      onPass()
      const { wasEqual, listMs, copyMs } = required((await this.#ask('live', signal)).report, 'the report of a pass')
      if (wasEqual) return true
      if (count < livePassesMost && copyMs > shortPassMs && copyMs <= beforeMs * passProgressShare) {
        beforeMs = copyMs
        continue
      }
      const tookMs = listMs + copyMs
      if (tookMs <= freezeMostMs) return false
      const reason = `its Pods would be frozen for ${Math.round(tookMs / 1000)} s, and the limit is ${freezeMostMs / 1000} s: use btrfs for a volume of this size`
      throw this.#refusal('time', reason)
    }
  }

  /** The last pass, while nobody writes. */
  async finish(signal: AbortSignal): Promise<void> {
    await this.#ask('last', signal)
  }

  /** Leaves what the next instant needs to be quick. */
  async note(signal: AbortSignal): Promise<void> {
    await this.#ask('note', signal)
  }

  close(): void {
    this.#program.close()
  }

  async #ask(step: Step, signal: AbortSignal): Promise<Answer> {
    const { kind, text } = await this.#program.ask(`${step}\n`, undefined, signal)
    if (kind !== 'answer')
      throw this.#refusal('other', text.trim().slice(-saidMostChars) || 'the copy process was killed')
    const answer: Answer = JSON.parse(text.slice(text.lastIndexOf('\n')))
    if (answer.refusal !== undefined) throw noInstant.make(answer.refusal)
    return answer
  }

  #refusal(obstacle: Obstacle, reason: string): Error {
    return noInstant.make({ volume: this.#volume, obstacle, reason })
  }
}
