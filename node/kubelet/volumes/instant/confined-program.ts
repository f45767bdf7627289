// Runs a program to which the kernel refuses to follow links in a volume: it reads as root, and a Pod may put a link to
// the machine's own files in place of a folder at any moment.
import { fileURLToPath } from 'node:url'
import { Dialogue } from '../../../platform/dialogue.ts'
import type { Reply } from './answering.ts'
import { noInstant } from './errors.ts'
import { saidMostChars } from './limits.ts'
import { instantSources } from './staging/places.ts'

/** A volume, or a host folder under the name of its PersistentVolume. */
export interface Source {
  readonly volumesDirectory: string
  readonly name: string
  readonly folder: string
}

/**
 * Arguments: the folder of all volumes, the source's folder, its name, and the program. That has a mount namespace of
 * its own, with the source in `instantSources`. It is read-only there, so that reading writes no access times.
 */
const withoutLinks = `
guard() {
  mount -o "remount,bind,nosymfollow,nodev$2" -- "$1" && findmnt -n -o VFS-OPTIONS -M "$1" | tail -n 1 | grep -q nosymfollow && return
  echo "links in it cannot be kept from being followed, which needs Linux 5.10 and util-linux 2.37"
  exit 1
}
volumes=$(readlink -f -- "$1") folder=$2 volume=$3
shift 3
mount --rbind -- "$volumes" "$volumes" && cd "$volumes" || exit
guard "$volumes"
if mountpoint -q -- "$volume"; then guard "$volumes/$volume"; fi
view=$volumes/${instantSources}/$volume
mount -t tmpfs -o mode=700 sources ${instantSources} || exit
if [ -d "$folder" ]; then mkdir "$view"; else : > "$view"; fi
mount --rbind -- "$folder" "$view" || exit
guard "$view" ,ro
findmnt -rnR -o TARGET -M "$view" | tail -n +2 | while read -r below; do guard "$(env printf %b "$below")" ,ro; done || exit
exec "$@" "$volume"
`

/** A program that calls `answerQuestions`. Its working directory is that of all volumes. */
export class ConfinedProgram<Question, Answer> {
  readonly #volume: string
  readonly #dialogue: Dialogue

  /** `wrapper` is a command that starts it. */
  constructor({ volumesDirectory, name, folder }: Source, program: URL, wrapper: readonly string[] = []) {
    this.#volume = name
    const shell = ['sh', '-c', withoutLinks, 'sh', volumesDirectory, folder, name]
    const node = [process.execPath, '--max-semi-space-size=2', fileURLToPath(program)]
    const args = ['--mount', '--propagation', 'slave', ...shell, ...wrapper, ...node]
    this.#dialogue = new Dialogue({ file: 'unshare', args, mark: /\nanswered\.\n$/ })
  }

  /** Rejects with noInstant. The signal kills the program. */
  async ask(question: Question, signal: AbortSignal): Promise<Answer> {
    const { kind, text } = await this.#dialogue.ask(`${JSON.stringify(question)}\n`, undefined, signal)
    if (kind !== 'answer') {
      const reason = text.trim().slice(-saidMostChars) || 'the copy process was killed'
      throw noInstant.make({ volume: this.#volume, obstacle: 'other', reason })
    }
    const reply: Reply<Answer> = JSON.parse(text.slice(text.lastIndexOf('\n')))
    if ('refusal' in reply) throw noInstant.make(reply.refusal)
    return reply.answer
  }

  close(): void {
    this.#dialogue.close()
  }
}
