// Answers restic's REST protocol from the files of a holder. A file is saved only if it has the length that was
// announced and the digest that is its name, so a repository never has one that was cut off or changed on its way. Who
// may ask is the caller's matter.
// Source: restic's documentation, "REST Backend", version 2.
import { createHash } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Readable } from 'node:stream'
import { messageOf } from '../../base/errors.ts'
import { copyDamaged, holderFull, repositoryRefused } from '../errors.ts'
import { fileMostBytes } from '../limits.ts'
import { type FileName, pathOf, type RepositoryFiles } from './files.ts'
import { rangeIn, type Target } from './rest-paths.ts'

const listingType = 'application/vnd.x.restic.rest.v2'
/** Insufficient Storage, RFC 4918. */
export const fullStatus = 507

/** One request, and where its answer goes. */
export interface Exchange {
  readonly request: IncomingMessage
  readonly response: ServerResponse
}

/**
 * Does what is asked. Rejects with what `files` do, with repositoryRefused, and with copyDamaged for a read of what is
 * not there.
 */
export async function serveFiles(files: RepositoryFiles, target: Target, exchange: Exchange): Promise<void> {
  const {
    request: { method = 'GET' },
    response,
  } = exchange
  const listing = (list: readonly unknown[]): void =>
    void response.writeHead(200, { 'content-type': listingType }).end(JSON.stringify(list))
  if (target.is === 'holder' && method === 'GET') return listing(await files.repositories())
  if (target.is === 'folder' && method === 'GET') return listing(await files.list(target.repository, target.kind))
  if (target.is === 'file' && (method === 'GET' || method === 'HEAD'))
    return send(files, target.repository, target.file, exchange)
  if (target.is === 'file' && method === 'POST') await receive(files, target.repository, target.file, exchange.request)
  else if (target.is === 'file' && method === 'DELETE') await files.remove(target.repository, target.file)
  else if (target.is === 'repository' && method === 'DELETE') await files.removeAll(target.repository)
  // A repository comes into being with its first file.
  else if (target.is !== 'repository' || method !== 'POST')
    throw repositoryRefused.make({ httpStatus: 405, reason: `${method} is not allowed at this path` })
  response.writeHead(200).end()
}

/** Tells the client why its request has failed. */
export function answerFailure({ request, response }: Exchange, error: unknown): void {
  if (response.headersSent) {
    response.destroy()
    return
  }
  // A client that is cut off while it sends would not hear the reason.
  request.resume()
  response.writeHead(statusOf(error), { 'content-type': 'text/plain' }).end(messageOf(error))
}

function statusOf(error: unknown): number {
  if (repositoryRefused.is(error)) return error.details.httpStatus
  if (copyDamaged.is(error)) return 404
  return holderFull.is(error) ? fullStatus : 500
}

async function receive(
  files: RepositoryFiles,
  repository: string,
  file: FileName,
  request: IncomingMessage,
): Promise<void> {
  const sizeBytes = Number(request.headers['content-length'])
  if (!(sizeBytes <= fileMostBytes))
    throw repositoryRefused.make({
      httpStatus: 413,
      reason: `a file needs a Content-Length of at most ${fileMostBytes} bytes`,
    })
  await files.save(repository, file, verified(request, file), sizeBytes)
}

async function* verified(request: IncomingMessage, file: FileName): AsyncGenerator<Buffer> {
  const hash = createHash('sha256')
  let last: Buffer | undefined
  // Node ends a body that is shorter than announced with an error.
  for await (const chunk of request.iterator({ destroyOnReturn: false })) {
    hash.update(chunk)
    if (last !== undefined) yield last
    last = chunk
  }
  if (file.kind !== 'config' && hash.digest('hex') !== file.name)
    throw repositoryRefused.make({ httpStatus: 400, reason: `${pathOf(file)} was corrupted in transit` })
  // Held back until now: whoever knows the length would take the file for whole.
  if (last !== undefined) yield last
}

async function send(
  files: RepositoryFiles,
  repository: string,
  file: FileName,
  { request, response }: Exchange,
): Promise<void> {
  const sizeBytes = await files.size(repository, file)
  if (request.method === 'HEAD') {
    response.writeHead(sizeBytes === undefined ? 404 : 200, { 'content-length': sizeBytes ?? 0 }).end()
    return
  }
  const missing = (): Error => copyDamaged.make({ reason: `the file ${pathOf(file)} is missing` })
  if (sizeBytes === undefined) throw missing()
  const range = rangeIn(request.headers.range ?? 'bytes=0-', sizeBytes)
  if (range === undefined) throw copyDamaged.make({ reason: `the file ${pathOf(file)} is truncated` })
  const content = await files.read(repository, file, range)
  if (content === undefined) throw missing()
  const length = range.end - range.start + 1
  if (length === sizeBytes) response.writeHead(200, { 'content-length': length })
  else
    response.writeHead(206, {
      'content-length': length,
      'content-range': `bytes ${range.start}-${range.end}/${sizeBytes}`,
    })
  await pass(content, response)
}

/** Rejects only if the content fails. A client that has read enough and goes is no failure. */
function pass(content: Readable, response: ServerResponse): Promise<void> {
  return new Promise((resolve, reject) => {
    const end = (): void => {
      resolve()
      content.destroy()
    }
    content.on('error', reject)
    if (response.destroyed) end()
    else content.pipe(response).once('close', end)
  })
}
