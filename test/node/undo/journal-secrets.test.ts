// After a rotation of the keys the journal's Secrets open under the new key alone, once the state's own are done.
import { deepEqual, equal, notEqual } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../node/base/logger.ts'
import { JournalSecrets } from '../../../node/undo/journal-secrets.ts'
import { concealing, revealed } from '../../../node/peer/keys/secrets-at-rest.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { authorWrite } from '../../../node/store/journal/author.ts'
import { Journal } from '../../../node/store/journal/journal.ts'
import type { StoredValue } from '../../../node/store/types.ts'
import { put } from '../../contract/store.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { SingleAgreed } from '../../support/api/single-agreed.ts'

describe('undo / journal secrets', () => {
  it('are encrypted anew once, and readable all the time', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'shoal-secrets-'))
    const journal = new Journal(silentLogger, { directory, mostBytes: 1 << 20 })
    const agreed = new SingleAgreed(systemClock())
    agreed.recorder = journal
    const [old, key] = [randomBytes(32), randomBytes(32)]
    await concealing(agreed, () => old).commit(
      {
        conditions: [],
        writes: [put('/registry/core/secrets/default/door', 'sesame'), authorWrite({ user: 'ann', agent: 'kubectl' })],
      },
      1_000,
    )
    const stored = async (): Promise<StoredValue> => {
      for await (const {
        events: [event],
      } of journal.entries(0))
        if (event?.kind === 'put') return event.value
      throw new Error('it is in the journal')
    }
    const opened = async (by: Buffer): Promise<string | undefined> => {
      const row = revealed(
        await stored(),
        () => by,
        () => undefined,
      )
      return row === undefined ? undefined : new TextDecoder().decode(row.value)
    }
    let secretsMs: number | undefined
    const secrets = new JournalSecrets({
      journal,
      clock: new ManualClock(),
      logger: silentLogger,
      peer: {
        keys: { dataKeys: () => ({ key, earlier: old, generation: 1 }) },
        rotation: { record: () => ({ ...(secretsMs === undefined ? {} : { secretsMs }) }) as never },
      },
    })
    await secrets.look()
    deepEqual([await opened(old), await opened(key)], ['sesame', undefined])
    secretsMs = 5
    const before = await stored()
    await secrets.look()
    deepEqual([await opened(old), await opened(key)], [undefined, 'sesame'])
    const after = await stored()
    notEqual(Buffer.from(before.value).toString('hex'), Buffer.from(after.value).toString('hex'))
    await secrets.look()
    equal(Buffer.from((await stored()).value).toString('hex'), Buffer.from(after.value).toString('hex'))
    rmSync(directory, { recursive: true })
  })
})
