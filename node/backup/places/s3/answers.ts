// What a bucket answers, read from its XML, and what its refusals mean to people. Pure.
// Source: Amazon S3 API reference: "Error responses", ListObjectsV2, CompleteMultipartUpload.
import { parseXml, XmlElement, XmlError } from '@rgrove/parse-xml'
import { placeRefused } from '../../errors.ts'
import type { Kept } from '../types.ts'

/**
 * The root of a document; undefined if the text is none. Servers send white space in front while they work, also before
 * `<?xml`.
 */
export function rootOf(text: string): XmlElement | undefined {
  try {
    return parseXml(text.trimStart()).root ?? undefined
  } catch (error) {
    if (error instanceof XmlError) return undefined
    throw error
  }
}

/** The children of that name. */
export const childrenOf = (parent: XmlElement | undefined, name: string): readonly XmlElement[] =>
  (parent?.children ?? []).filter((child) => child instanceof XmlElement).filter((child) => child.name === name)

/** The text of the first child of that name; empty if there is none. */
export const textIn = (parent: XmlElement | undefined, name: string): string => childrenOf(parent, name)[0]?.text ?? ''

/** What begins with a prefix, by whole keys. Those of folders end with a slash. */
export interface Listing {
  readonly files: readonly Kept[]
  readonly folders: readonly string[]
}

/** One page of a listing. */
export interface Page extends Listing {
  /** What asks for the next page; undefined on the last. */
  readonly next: string | undefined
}

/** Reads a `ListBucketResult`. Throws SHOAL_BACKUP_PLACE_REFUSED if more is to come and cannot be asked for. */
export function pageIn(result: XmlElement): Page {
  const files = childrenOf(result, 'Contents').map((file) => ({
    name: textIn(file, 'Key'),
    sizeBytes: Number(textIn(file, 'Size')),
    savedMs: Date.parse(textIn(file, 'LastModified')),
  }))
  const folders = childrenOf(result, 'CommonPrefixes').map((folder) => textIn(folder, 'Prefix'))
  if (textIn(result, 'IsTruncated') !== 'true') return { files, folders, next: undefined }
  const next = textIn(result, 'NextContinuationToken')
  if (next === '')
    throw placeRefused.make({ reason: 'the server lists only some of the files', code: '', isPassing: false })
  return { files, folders, next }
}

/** The request that ends an upload, from the tags of its parts. */
export function completion(tags: readonly string[]): string {
  const escaped = (tag: string): string => tag.replaceAll('&', '&amp;').replaceAll('<', '&lt;')
  const parts = tags.map((tag, at) => `<Part><PartNumber>${at + 1}</PartNumber><ETag>${escaped(tag)}</ETag></Part>`)
  return `<CompleteMultipartUpload xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${parts.join('')}</CompleteMultipartUpload>`
}

const meanings = new Map([
  ['SignatureDoesNotMatch', 'access denied: the secret key is wrong'],
  ['InvalidAccessKeyId', 'access denied: the server does not know the access key, or its session token is missing'],
  ['InvalidToken', 'access denied: the session token is wrong'],
  ['ExpiredToken', 'the temporary credentials have expired'],
  ['AccessDenied', "access denied: the credentials or the bucket's policy do not allow this"],
  ['RequestTimeTooSkewed', "this machine's clock is too far from the server's; the credentials are not the cause"],
  ['NoSuchBucket', 'there is no such bucket'],
  ['NoSuchKey', 'there is no such file'],
  ['BadDigest', 'the data was corrupted in transit'],
])

/** Codes of what may go well the next time, whatever their status. */
const passing = new Set([
  'InternalError',
  'ServiceUnavailable',
  'SlowDown',
  'RequestTimeout',
  'BadDigest',
  'XAmzContentSHA256Mismatch',
])
/** Not Implemented, and Insufficient Storage. */
const lastingStatuses = [501, 507]
const messageMostChars = 200

/** An answer that is not the one that was asked for. */
export interface Unwanted {
  readonly status: number
  readonly root: XmlElement | undefined
  /** Where the bucket is, if the server says so and it is not where it was asked for. */
  readonly otherRegion: string | undefined
}

function meaningOf({ status, root, otherRegion }: Unwanted, code: string): string {
  const known = meanings.get(code)
  if (known !== undefined) return known
  if (otherRegion !== undefined)
    return `the bucket is in the region ${otherRegion}: add ?region=${otherRegion} to its address`
  if (root?.name === 'Error')
    return `the server rejected the request: ${textIn(root, 'Message').slice(0, messageMostChars) || 'no reason given'}`
  return status < 300 ? 'the response is truncated, or not from an S3 server' : 'the response is not from an S3 server'
}

/**
 * The error for an answer. A status of 200 says nothing here: a server sends it before it knows how a long request
 * ends.
 */
export function refusalOf(answer: Unwanted): Error {
  const { status, root } = answer
  const code = root?.name === 'Error' ? textIn(root, 'Code') : ''
  const isBusy = status === 429 || (status >= 500 && !lastingStatuses.includes(status))
  const isCutOff = status < 300 && root === undefined
  const reason = `${meaningOf(answer, code)} (${`${status} ${code}`.trim()})`
  return placeRefused.make({ reason, code, isPassing: isBusy || isCutOff || passing.has(code) })
}
