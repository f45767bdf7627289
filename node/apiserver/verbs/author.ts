// Who makes a write, for the journal of changes: people and their programs, by what their requests say. What the
// cluster does by itself has no author, and neither has the status of objects, which programs report all the time.
import { authorWrite, type Author } from '../../store/journal/author.ts'
import { isJournaled } from '../../store/journal/entry.ts'
import { serviceAccountOf } from '../../identity/users.ts'
import type { Write } from '../../../protocol/message/transaction.ts'
import type { Call } from '../call.ts'

/** Facts of a user inside the daemon who acts for somebody else. */
export const commandFact = 'shoal.dev/command'
export const sessionFact = 'shoal.dev/session'

/** The part of a call that says who it is. */
export type Caller = Pick<Call, 'path' | 'user' | 'userAgent' | 'headers' | 'fence'>

function authorOf({ path, user, userAgent, headers, fence }: Caller): Author | undefined {
  const isOwn = fence !== undefined || (user.name.startsWith('system:') && serviceAccountOf(user.name) === undefined)
  if (isOwn || path.endsWith('/status')) return undefined
  const said = (header: string, fact: string): string | undefined => {
    const value = user.extra?.[fact]?.[0] ?? headers?.[header]
    return typeof value === 'string' && value !== '' ? value : undefined
  }
  const [command, session] = [said('kubectl-command', commandFact), said('kubectl-session', sessionFact)]
  return {
    user: user.name,
    agent: userAgent,
    ...(command === undefined ? {} : { command }),
    ...(session === undefined ? {} : { session }),
  }
}

/** The writes with a note of who makes them, if the journal keeps them. */
export function signed(writes: readonly Write[], caller: Caller): readonly Write[] {
  const author = writes.some(({ key }) => isJournaled(key)) ? authorOf(caller) : undefined
  return author === undefined ? writes : [...writes, authorWrite(author)]
}
