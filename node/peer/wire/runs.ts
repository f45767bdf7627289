// Each daemon's run has a number of its own, which no copy of its disk has. Here it is asked for and told, on a stream
// of the connection in question; whoever is refused for it is told so on such a stream too. Everybody hears another
// number, so that nobody can pass on what it heard.
import type { Connection, Stream } from '@libp2p/interface'
import { createHash, randomBytes } from 'node:crypto'
import type { PeerId } from '../../../protocol/base/ids.ts'
import type { Clock } from '../../base/clock.ts'
import { answerMaxBytes, runTimeoutMs } from '../limits.ts'
import { parseObject } from '../records.ts'
import { Conversation, ConversationEnded } from './streams.ts'

export const runProtocol = '/shoal/run/1'

/** What a refused machine hears: where the one is that lives with its key. */
export interface RefusedWords {
  readonly kept: string
}

export class OwnRun {
  readonly #clock: Clock
  readonly #secret = randomBytes(16)
  readonly #refused: (by: PeerId, words: RefusedWords) => void

  constructor(clock: Clock, refused: (by: PeerId, words: RefusedWords) => void) {
    this.#clock = clock
    this.#refused = refused
  }

  /** Tells `from` which run this is. */
  async answer(from: PeerId, stream: Stream): Promise<void> {
    const conversation = new Conversation(stream, this.#clock, answerMaxBytes)
    try {
      const { kept } = parseObject(await conversation.read(runTimeoutMs)) ?? {}
      const run = createHash('sha256').update(this.#secret).update(from).digest('hex')
      await conversation.write(Buffer.from(JSON.stringify({ run })), runTimeoutMs)
      if (typeof kept === 'string') this.#refused(from, { kept })
    } catch (error) {
      if (!(error instanceof ConversationEnded)) throw error
      // Whoever asked is gone.
    }
    await conversation.close()
  }
}

/**
 * Asks which run is at the other end: undefined when nobody answers, empty for a version that does not know the
 * question.
 */
export async function askRun(
  connection: Pick<Connection, 'newStream'>,
  clock: Clock,
  words?: RefusedWords,
): Promise<string | undefined> {
  let conversation
  try {
    conversation = new Conversation(
      await connection.newStream(runProtocol, { signal: AbortSignal.timeout(runTimeoutMs) }),
      clock,
      answerMaxBytes,
    )
    await conversation.write(Buffer.from(JSON.stringify(words ?? {})), runTimeoutMs)
    const run = parseObject(await conversation.read(runTimeoutMs))?.['run']
    return typeof run === 'string' ? run : ''
  } catch (error) {
    return error instanceof Error && error.name === 'UnsupportedProtocolError' ? '' : undefined
  } finally {
    void conversation?.close()
  }
}
