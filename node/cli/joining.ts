// Has a daemon that runs join a cluster, and says meanwhile what it waits for: the members let a few machines in at a
// time.
import type { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { linesOf, savedText } from '../base/saved-text.ts'
import { controlRoutes } from '../control/routes.ts'
import {
  invitationBodyIn,
  invitationPrefix,
  invitationText,
  invitationTextMaxChars,
} from '../platform/text/invitation.ts'
import { controlRequest } from './control-client.ts'
import { badArgument } from './errors.ts'

/** A daemon gives up by itself after 5 minutes, with the reason; joining ends with the first full copy of the state. */
const joinTimeoutMs = 8 * 60_000
const askEveryMs = 1_000

/** The invitation in the text, on one line; undefined if no whole one is there. */
function wholeInvitationIn(text: string): string | undefined {
  const body = invitationBodyIn(text)
  return body === undefined ? undefined : invitationText(body)
}

/** Reads until an invitation is whole or the input ends. On a terminal an empty line ends it too. */
async function readPasted(input: Readable & { readonly isTTY?: boolean }): Promise<string> {
  const chunks: Buffer[] = []
  let text = ''
  for await (const chunk of input) {
    chunks.push(Buffer.from(chunk))
    text = savedText(Buffer.concat(chunks))
    const isOver = text.length > invitationTextMaxChars || (input.isTTY === true && /shoal\d+\.[^]*\n\n/i.test(text))
    if (isOver || wholeInvitationIn(text) !== undefined) break
  }
  return text
}

/**
 * The invitation that `shoal join` was given. For `-` it comes by standard input, which other users of the machine do
 * not see in the list of processes. Of a damaged one the daemon says what is wrong. Throws SHOAL_BAD_ARGUMENT.
 */
export async function invitationOf(argument: string, input?: Readable): Promise<string> {
  if (argument !== '-') return wholeInvitationIn(argument) ?? argument
  const text = await readPasted(input ?? process.stdin)
  const lines = linesOf(text.trim())
  const invitation = wholeInvitationIn(text) ?? lines.find((line) => line.includes(invitationPrefix)) ?? lines[0] ?? ''
  const isUsable = invitation !== '' && text.length <= invitationTextMaxChars
  if (!isUsable) throw badArgument.make({ argument: '-', expected: 'an invitation on standard input' })
  return invitation
}

/** Resolves when the daemon behind the socket is a member. Throws what it refuses. */
export async function joinThrough(socket: string, invitation: string, waits: (why: string) => void): Promise<void> {
  const joined = new AbortController()
  const watched = watch(socket, waits, joined.signal)
  try {
    await controlRequest(socket, controlRoutes.join.request({ body: { invitation }, timeoutMs: joinTimeoutMs }))
  } finally {
    joined.abort()
    await watched
  }
}

/** Tells each new reason once. */
async function watch(socket: string, waits: (why: string) => void, signal: AbortSignal): Promise<void> {
  let told: string | undefined
  for (;;) {
    try {
      await delay(askEveryMs, undefined, { signal })
      const { waitsFor } = await controlRequest(socket, controlRoutes.state.request({ timeoutMs: askEveryMs }))
      if (waitsFor !== undefined && waitsFor !== told && !signal.aborted) waits((told = waitsFor))
    } catch {
      // It is over, or the daemon is too busy to say; the answer to the request itself tells what became of it.
      if (signal.aborted) return
    }
  }
}
