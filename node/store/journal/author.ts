// Who makes a write: a note that the API server adds to the transactions of people and their programs. It is a key like
// any other, always the same one, so peers of every version agree on it, and each journal finds it beside what was
// written. What the cluster does by itself has none.
import type { Write } from '../../../protocol/message/transaction.ts'

const encoder = new TextEncoder()
const decoder = new TextDecoder()

/**
 * Holds the author of the last write that had one. Not among the protocol's own keys, which the engine reads again with
 * each change.
 */
export const authorKey = '/author'

export interface Author {
  /** As authentication names it. */
  readonly user: string
  /** What the program calls itself. */
  readonly agent: string
  /** `kubectl apply`, if the program says so. */
  readonly command?: string
  /** The same for all requests of one call of kubectl. */
  readonly session?: string
}

/** Clients choose most of it: a character more is cut off. */
const mostCharacters = 200

const cut = (text: string): string => text.slice(0, mostCharacters)

/**
 * Where writes are many, most have the author of the one before, and each peer reads it and writes it into its journal.
 */
let lastWritten: { readonly author: Author; readonly bytes: Uint8Array } | undefined
let lastRead: typeof lastWritten

const isSame = (a: Author, b: Author): boolean =>
  a.user === b.user && a.agent === b.agent && a.command === b.command && a.session === b.session

/** The author as it is written. The bytes are shared and must not be changed. */
export function encodeAuthor(author: Author): Uint8Array {
  if (lastWritten === undefined || !isSame(lastWritten.author, author))
    lastWritten = { author, bytes: encoder.encode(textOf(author)) }
  return lastWritten.bytes
}

const textOf = ({ user, agent, command, session }: Author): string =>
  JSON.stringify({
    user: cut(user),
    agent: cut(agent),
    ...(command === undefined ? {} : { command: cut(command) }),
    ...(session === undefined ? {} : { session: cut(session) }),
  })

/** What a transaction has besides, so that journals know who made it. */
export const authorWrite = (author: Author): Write => ({
  kind: 'put',
  key: authorKey,
  value: encodeAuthor(author),
  terminating: false,
})

/** What `encodeAuthor` wrote; what is missing is empty. */
export function decodeAuthor(bytes: Uint8Array): Author {
  // A copy: the bytes may be part of a whole frame.
  if (lastRead === undefined || Buffer.compare(lastRead.bytes, bytes) !== 0)
    lastRead = { author: authorIn(bytes), bytes: new Uint8Array(bytes) }
  return lastRead.author
}

function authorIn(bytes: Uint8Array): Author {
  const value: unknown = JSON.parse(decoder.decode(bytes))
  const text = (name: string): string | undefined => {
    const found: unknown = typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined
    return typeof found === 'string' ? found : undefined
  }
  const [command, session] = [text('command'), text('session')]
  return {
    user: text('user') ?? '',
    agent: text('agent') ?? '',
    ...(command === undefined ? {} : { command }),
    ...(session === undefined ? {} : { session }),
  }
}
