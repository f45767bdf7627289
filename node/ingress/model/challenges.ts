// How a peer answers HTTP-01 (RFC 8555, 8.3). The answer is the token and the thumbprint of the account's key, so every
// peer knows it without being told of any order, and it is of use to nobody but the holder of that key. Pure; the
// proxy's thread loads it.

/** What the path of every challenge begins with. */
export const challengePrefix = '/.well-known/acme-challenge/'

/** What a proxy needs to answer. It can be sent to another thread. */
export interface Challenges {
  readonly thumbprint: string
  /**
   * Those that Shoal orders for. Challenges of all others go to their routes, where an ACME client of somebody else may
   * wait.
   */
  readonly hosts: ReadonlySet<string>
}

/** The token comes back in the answer, so it may hold nothing that a browser could take for markup. */
const tokenForm = /^[\w-]{1,256}$/

/**
 * The body of the answer, to be sent as plain text with status 200; undefined if the request is no challenge of
 * Shoal's.
 */
export function challengeAnswer(challenges: Challenges | undefined, host: string, target: string): string | undefined {
  if (challenges === undefined || !target.startsWith(challengePrefix) || !challenges.hosts.has(host)) return undefined
  const token = target.slice(challengePrefix.length)
  return tokenForm.test(token) ? `${token}.${challenges.thumbprint}` : undefined
}
