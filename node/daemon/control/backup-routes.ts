// What the control socket answers about backups.
import { Readable } from 'node:stream'
import { scheduleIn, scheduleSecret } from '../../backup/schedule.ts'
import { fieldOf, passphraseHeader } from '../../base/control.ts'
import type { Client } from '../../client/client.ts'
import { ifNotFound } from '../../client/errors.ts'
import { secrets } from '../../client/resource-types.ts'
import { type ControlRoutes } from './control-server.ts'
import { scheduleRecordKey } from '../../backup/state/scheduled.ts'
import { restoreBackup, type RestoringParts } from '../../backup/state/restoring.ts'
import { takeBackup, type TakingParts } from '../../backup/state/taking.ts'
import { restoreCommitMs } from '../../backup/state/limits.ts'

const forget = (client: Client): Promise<void> => client.resource(secrets).delete(scheduleSecret.name, scheduleSecret.namespace).then(() => undefined, ifNotFound(undefined))

/** Routes of `shoal backup` and `shoal restore`. */
export function backupRoutes(parts: TakingParts & RestoringParts): ControlRoutes {
  return {
    'POST /backup': async ({ body }) => {
      const asked = await body()
      const passphrase = fieldOf(asked, 'passphrase')
      const { content } = await takeBackup(parts, typeof passphrase === 'string' ? { passphrase, withKeys: fieldOf(asked, 'keys') === true } : undefined)
      return Readable.from(content, { objectMode: false })
    },
    'PUT /backup/schedule': async ({ body }) => {
      const fields = fieldOf(await body(), 'fields')
      const given = typeof fields === 'object' && fields !== null ? Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, String(value)])) : {}
      scheduleIn(given)
      await forget(parts.client)
      await parts.client.resource(secrets).create({ metadata: scheduleSecret, type: 'shoal.dev/backup', stringData: given })
      // The first one is due at once, also where there was such a schedule already.
      await parts.peer.agreed.commit({ conditions: [], writes: [{ kind: 'delete', key: scheduleRecordKey }] }, restoreCommitMs)
    },
    'DELETE /backup/schedule': () => forget(parts.client),
    'POST /restore': ({ query, headers, stream }) => {
      const passphrase = headers?.[passphraseHeader]
      return restoreBackup(parts, stream, {
        namespace: query.get('namespace') ?? undefined, selector: query.get('selector') ?? undefined, passphrase: typeof passphrase === 'string' ? decodeURIComponent(passphrase) : undefined,
        isTrial: query.has('trial'), mayChange: query.has('change'), withoutSecrets: query.has('without-secrets'), takesKeys: query.has('keys'),
      })
    },
  }
}
