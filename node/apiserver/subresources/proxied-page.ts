// A page that was written for the top of its own server, shown below the path of a proxy: links, redirects and cookies
// get the path in front. Scripts that put addresses together themselves are out of reach, as in the reference.
import { Readable } from 'node:stream'
import type { Answer, PassedHeaders } from '../call.ts'

/** Attributes that hold an address. */
const addresses: ReadonlySet<string> = new Set([
  'action',
  'background',
  'cite',
  'codebase',
  'data',
  'formaction',
  'href',
  'longdesc',
  'poster',
  'profile',
  'src',
  'usemap',
])

/** Where the page is shown, and the server that it comes from. */
export interface Shown {
  /** The path of the proxy, without the slash at its end. */
  readonly below: string
  readonly host: string
}

/** An address as the page may name it: those from the top of its server are put below the proxy's path. */
export function shownAddress(address: string, { below, host }: Shown): string {
  if (address.startsWith('/') && !address.startsWith('//'))
    return address.startsWith(`${below}/`) ? address : below + address
  const absolute = /^(?:https?:)?\/\/([^/?#]*)(.*)$/i.exec(address)
  return absolute !== null && absolute[1]?.toLowerCase() === host.toLowerCase()
    ? `${below}${absolute[2]?.startsWith('/') === true ? '' : '/'}${absolute[2] ?? ''}`
    : address
}

/** A cookie for the whole of a server becomes one for what is below the proxy's path. */
function shownCookie(cookie: string, { below }: Shown): string {
  const [value = '', ...attributes] = cookie.split(';').map((part) => part.trim())
  const path = attributes.find((attribute) => /^path=/i.test(attribute))?.slice('path='.length) ?? '/'
  return [
    value,
    ...attributes.filter((attribute) => !/^(?:path|domain)=/i.test(attribute)),
    `Path=${below}${path.startsWith('/') ? path : '/'}`,
  ].join('; ')
}

function shownHeaders({ location, 'set-cookie': cookies, ...rest }: PassedHeaders, shown: Shown): PassedHeaders {
  return {
    ...rest,
    ...(typeof location === 'string' ? { location: shownAddress(location, shown) } : {}),
    ...(Array.isArray(cookies) ? { 'set-cookie': cookies.map((cookie: string) => shownCookie(cookie, shown)) } : {}),
  }
}

/** The answer as it is right below the proxy's path. */
export async function shownBelow(answer: Answer, shown: Shown): Promise<Answer> {
  if (answer.kind !== 'stream') return answer
  const headers = shownHeaders(answer.headers ?? {}, shown)
  if (!/^text\/html\b/i.test(answer.contentType) || 'content-encoding' in headers || answer.code === 206)
    return { ...answer, headers }
  const { RewritingStream } = await import('parse5-html-rewriting-stream')
  const rewriting = new RewritingStream()
  rewriting.on('startTag', (tag) => {
    for (const attribute of tag.attrs)
      if (addresses.has(attribute.name)) attribute.value = shownAddress(attribute.value, shown)
    rewriting.emitStartTag(tag)
  })
  const { 'content-length': _, ...others } = headers
  // The page's letters are cut into pieces anywhere; a decoder keeps halves until the rest comes.
  const text = Readable.from(answer.chunks).setEncoding(
    /charset=(?:iso-8859-1|windows-1252)/i.test(answer.contentType) ? 'latin1' : 'utf8',
  )
  return {
    ...answer,
    headers: others,
    chunks: piecesOf(
      text.pipe(rewriting),
      /charset=(?:iso-8859-1|windows-1252)/i.test(answer.contentType) ? 'latin1' : 'utf8',
    ),
  }
}

async function* piecesOf(stream: AsyncIterable<unknown>, encoding: BufferEncoding): AsyncIterable<Uint8Array> {
  for await (const piece of stream) yield Buffer.from(String(piece), encoding)
}
