// Requests to the public API with the session of this browser: the page sends the signature of its token, the browser adds the rest in a
// cookie. The signature is kept where all tabs of this address find it, and no page of another port does. A session that has ended is told
// to whoever listens, once, so that the page can ask for a new sign-in; every other refusal becomes an error with the server's own words.
import { noQuorumHeader } from './shared.ts'

export class Refused extends Error {
  override readonly name = 'Refused'
  readonly code: number
  /** How long the server has asked to wait before the next attempt; 0 if it has not. */
  retryAfterMs = 0

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }
}

export interface Session {
  readonly user: string
  readonly expires: string
  readonly lifeMs: number
  /** What the token says; with the signature it is the whole token. */
  readonly said: string
}

const ended = new Set<() => void>()

/** Calls back whenever a request finds the session expired. */
export function onSessionEnd(listener: () => void): () => void {
  ended.add(listener)
  return () => ended.delete(listener)
}

function endSession(): void {
  for (const listener of [...ended]) listener()
}

const signatureKey = 'signature'
/** The half of the token that the browser keeps, as the server told it to this page. */
let said = ''

/** By how much the cluster's clock is ahead of this browser's. */
let aheadMs = 0

/** The cluster's time: the age of a copy must not depend on the reader's clock. */
export const clusterNow = (): number => Date.now() + aheadMs

function remember(told: Session): Session {
  said = told.said
  aheadMs = Date.parse(told.expires) - told.lifeMs - Date.now()
  return told
}

/** The address of another peer's dashboard, signed in there and at the same place. */
export const wayOver = (address: string): string =>
  `${address}#token=${said}.${localStorage.getItem(signatureKey) ?? ''}&place=${encodeURIComponent(location.hash.slice(1) || '/')}`

function request(path: string, options: RequestInit = {}): Promise<Response> {
  const headers = new Headers(options.headers)
  const signature = localStorage.getItem(signatureKey)
  if (signature !== null) headers.set('authorization', `Bearer ${signature}`)
  return fetch(path, { credentials: 'same-origin', cache: 'no-store', ...options, headers })
}

/** Opens a WebSocket. Browsers set no headers there, so the signature goes along as one more protocol, as Kubernetes takes tokens. */
export function openSocket(path: string, protocols: readonly string[]): WebSocket {
  // Of the characters of a signature btoa makes neither + nor /.
  const signature = btoa(localStorage.getItem(signatureKey) ?? '').replaceAll('=', '')
  return new WebSocket(`wss://${location.host}${path}`, [...protocols, `base64url.bearer.authorization.k8s.io.${signature}`])
}

async function refusal(answer: Response): Promise<Refused> {
  const text = await answer.text()
  try {
    const value: unknown = JSON.parse(text)
    const fields = typeof value === 'object' && value !== null ? value : {}
    // The API says why in `message`, and a command's route in `error`.
    const message: unknown = Reflect.get(fields, 'message') ?? Reflect.get(fields, 'error')
    return new Refused(answer.status, typeof message === 'string' && message !== '' ? message : `the server answered ${answer.status}`)
  } catch {
    // Not every refusal is JSON; its text says as much.
    return new Refused(answer.status, text.trim() === '' ? `the server answered ${answer.status}` : text.trim().slice(0, 400))
  }
}

/** Sends one request. Rejects with Refused, and with TypeError when no peer answers. */
export async function ask(path: string, options: RequestInit = {}): Promise<Response> {
  const answer = await request(path, options)
  if (answer.ok) return answer
  const error = await refusal(answer)
  error.retryAfterMs = 1_000 * (Number(answer.headers.get('retry-after')) || 0)
  if (answer.status === 401) endSession()
  throw error
}

/** What the server answers, parsed. The caller names the shape; the API's reference promises it. */
export async function read<T>(path: string, signal?: AbortSignal, accept = 'application/json'): Promise<T> {
  const answer = await ask(path, { headers: { accept }, ...(signal === undefined ? {} : { signal }) })
  return await answer.json() as T
}

/**
 * Checks the session, and answers how old the peer's copy of the state is if it has no quorum. Rejects only if the peer
 * is silent: one without a quorum may refuse a person's session, and still says the age.
 */
export async function ageWithoutQuorum(signal: AbortSignal): Promise<number | undefined> {
  const answer = await request('/dashboard/session', { signal })
  await answer.text()
  if (answer.status === 401) endSession()
  const age = answer.headers.get(noQuorumHeader)
  return age === null ? undefined : Number(age)
}

export async function readYaml(path: string): Promise<string> {
  return (await ask(path, { headers: { accept: 'application/yaml' } })).text()
}

export async function send(method: 'POST' | 'PUT' | 'PATCH' | 'DELETE', path: string, body?: unknown, contentType = 'application/json'): Promise<void> {
  await ask(path, { method, headers: { 'content-type': contentType, accept: 'application/json' }, ...(body === undefined ? {} : { body: JSON.stringify(body) }) })
}

export const session = {
  /** Who is signed in; rejects with 401 when nobody is. */
  async show(): Promise<Session> {
    const answer = await request('/dashboard/session')
    if (!answer.ok) throw await refusal(answer)
    return remember(await answer.json() as Session)
  },
  async begin(proof: { readonly token: string } | { readonly code: string }): Promise<Session> {
    const answer = await request('/dashboard/session', { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(proof) })
    if (!answer.ok) throw await refusal(answer)
    const begun = await answer.json() as Session & { readonly signature: string }
    localStorage.setItem(signatureKey, begun.signature)
    return remember(begun)
  },
  async end(): Promise<void> {
    localStorage.removeItem(signatureKey)
    said = ''
    await request('/dashboard/session', { method: 'DELETE' })
  },
}
