// Records when and from where each credential of a person was last used. No request waits for that or depends on it.
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import { ApiError } from '../../client/errors.ts'
import type { ClientCertificate } from '../../identity/authentication.ts'
import { credentialOf, type PeerCredentials } from '../../identity/credentials.ts'
import type { User } from '../../identity/users.ts'
import { addressOf } from '../exchange.ts'
import type { Authenticator } from './authenticator.ts'
import { lastUseEveryMs, lastUseRetryMs } from './limits.ts'

/** Without `peerCredentials` nothing is recorded. */
export interface LastUseDeps {
  readonly authenticator: Pick<Authenticator, 'records' | 'kubeconfigs'>
  readonly peerCredentials: PeerCredentials | undefined
  readonly clock: Clock
  readonly logger: Logger
}

/** Is told of each authenticated request. */
export type NoteUse = (user: User, certificate: ClientCertificate | undefined, connection: string | undefined) => void

/** Makes the recorder of one API server. */
export function lastUseRecorder({ authenticator, peerCredentials, clock, logger }: LastUseDeps): NoteUse {
  const { records, kubeconfigs } = authenticator
  const attempted = new Set<string>()
  let clearedMs = clock.bootMs()

  function takeTurn(id: string): boolean {
    if (clock.bootMs() - clearedMs >= lastUseRetryMs) {
      attempted.clear()
      clearedMs = clock.bootMs()
    }
    if (attempted.has(id)) return false
    attempted.add(id)
    return true
  }

  return (user, shown, connection = '') => {
    const id = user.through === undefined ? credentialOf(user) : undefined
    if (id === undefined || peerCredentials === undefined || !takeTurn(id)) return
    const last = records.get('use', id)
    const usedMs = clock.wallMs()
    const isRecent = Math.abs(usedMs - (last?.usedMs ?? 0)) < lastUseEveryMs
    if (isRecent) return
    const certificate = shown?.x509 === undefined ? last?.certificate : peerCredentials.describe(shown.x509)
    const expiresMs = kubeconfigs.byId(id)?.expiresMs ?? certificate?.expiresMs ?? usedMs
    records.noteUse({ id, expiresMs, usedMs, usedFrom: addressOf(connection), certificate }).catch((error: unknown) => {
      const level = error instanceof ApiError ? 'debug' : 'error'
      logger[level]('the use of a credential was not recorded', { id, error })
    })
  }
}
