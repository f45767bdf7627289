// The server on loopback by which one run of restic reaches one repository, wherever that lies. So restic gets neither
// this machine's certificate nor the keys of a bucket. It would retry a holder that fails for a quarter of an hour;
// here the first failure ends the run, with its true reason.
import { randomBytes, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { assert } from '../../../protocol/base/assert.ts'
import { repositoryRefused } from '../errors.ts'
import type { RepositoryFiles } from '../repository/files.ts'
import { memoryFiles } from '../repository/memory-files.ts'
import { type Target, targetOf } from '../repository/rest-paths.ts'
import { answerFailure, type Exchange, serveFiles } from '../repository/rest-server.ts'

/** A gateway that listens. */
export interface Gateway {
  /** For restic; it has a password in it. */
  readonly url: string
  /** Is aborted with the first failure of the holder, which is its reason. */
  readonly failed: AbortSignal
  close(): void
}

const isLock = (target: Target): boolean =>
  (target.is === 'folder' && target.kind === 'locks') || (target.is === 'file' && target.file.kind === 'locks')

function isSame(given: string, expected: string): boolean {
  const [left, right] = [Buffer.from(given), Buffer.from(expected)]
  return left.length === right.length && timingSafeEqual(left, right)
}

/** Opens a gateway to a repository. */
export async function openGateway(files: RepositoryFiles, repository: string): Promise<Gateway> {
  // Every program of this machine can reach loopback.
  const credentials = `shoal:${randomBytes(24).toString('hex')}`
  const failure = new AbortController()
  // Locks stay in memory, and end with the run. Only the volume's own peer writes to a repository, one run at a time; so
  // no lock is needed, and none is ever stale.
  const locks = memoryFiles()

  async function answer(exchange: Exchange): Promise<void> {
    const { url = '', headers } = exchange.request
    const [path = ''] = url.split('?')
    const target = targetOf(repository + path)
    if (!isSame(headers.authorization ?? '', `Basic ${btoa(credentials)}`))
      return answerFailure(exchange, repositoryRefused.make({ httpStatus: 401, reason: 'Unauthorized' }))
    if (target === undefined)
      return answerFailure(
        exchange,
        repositoryRefused.make({ httpStatus: 404, reason: 'there is nothing at this path' }),
      )
    try {
      await serveFiles(isLock(target) ? locks : files, target, exchange)
    } catch (error) {
      // What restic has broken off itself is no failure of the holder.
      if (!exchange.request.socket.destroyed) failure.abort(error)
      answerFailure(exchange, error)
    }
  }

  const server = createServer(
    { requestTimeout: 0, keepAliveTimeout: 0 },
    (request, response) => void answer({ request, response }),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = server.address()
  assert(typeof address === 'object' && address !== null, 'the gateway listens on a port')
  return {
    url: `rest:http://${credentials}@127.0.0.1:${address.port}/`,
    failed: failure.signal,
    close: () => server.close().closeAllConnections(),
  }
}
