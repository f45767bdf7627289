// The receivers' last addresses: when they are used, refreshed and forgotten. A real name server fails in
// test/e2e/unattended/own-resolver.long.test.ts.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { silentLogger } from '../../../node/base/logger.ts'
import { KnownAddresses } from '../../../node/notify/known-addresses.ts'
import { knownAddresses as limits } from '../../../node/notify/model/limits.ts'
import { eventually } from '../../support/eventually.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { receiverWith } from '../../support/notify/fixtures.ts'

const receivers = ['smtp://Mail.test.', 'https://mail.test/hook', 'http://192.0.2.9/', 'no URL'].map((url) =>
  receiverWith({ url }),
)

describe('notify / known addresses', () => {
  let folder: string
  let clock: ManualClock
  /** An address, or how the resolver fails. */
  let answer: string
  let asked: string[]
  const file = (): string => join(folder, 'addresses.json')

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-addresses-'))
    clock = new ManualClock(1_000)
    answer = '192.0.2.1'
    asked = []
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  function resolve(host: string) {
    asked.push(host)
    if (answer === 'silent') return new Promise<never>(() => undefined)
    return answer === 'fails'
      ? Promise.reject(new Error('EAI_AGAIN'))
      : Promise.resolve([{ address: answer, family: 4 }])
  }
  const start = (): KnownAddresses => new KnownAddresses({ file: file(), clock, logger: silentLogger, resolve })
  const find = (known: KnownAddresses): Promise<unknown> => promisify(known.lookup)('Mail.test.', {})

  it("prefers the resolver's answer, and takes the stored one if it fails or is silent", async () => {
    await start().refresh(receivers)
    equal(readFileSync(file(), 'utf8'), '{"hosts":[{"host":"mail.test","addresses":["192.0.2.1"],"atMs":1000}]}')
    const known = start()
    answer = '192.0.2.2'
    equal(await find(known), '192.0.2.2')
    answer = 'fails'
    await known.refresh(receivers)
    equal(await find(known), '192.0.2.1')
    answer = 'silent'
    asked = []
    const found = find(known)
    await eventually('the query', () => asked.length > 0)
    clock.advance(limits.patienceMs)
    equal(await found, '192.0.2.1')
  })

  it('asks once an hour, and sooner after a failure', async () => {
    const known = start()
    const queriesAfter = async (ms: number): Promise<readonly string[]> => {
      clock.advance(ms)
      await known.refresh(receivers)
      return asked.splice(0)
    }
    deepEqual([await queriesAfter(0), await queriesAfter(limits.refreshMs - 1)], [['mail.test'], []])
    answer = 'fails'
    deepEqual([await queriesAfter(1), await queriesAfter(limits.retryMs)], [['mail.test'], ['mail.test']])
  })

  it('uses no address that is too old, and keeps none of a removed receiver', async () => {
    const known = start()
    await known.refresh(receivers)
    answer = 'fails'
    clock.advance(limits.maxAgeMs + 1)
    await rejects(find(known), /EAI_AGAIN/)
    await known.refresh([])
    equal(readFileSync(file(), 'utf8'), '{"hosts":[]}')
  })

  it('delivers in spite of a file that is damaged or cannot be read', async () => {
    writeFileSync(file(), '{"hosts":[{"ho')
    equal(await find(start()), '192.0.2.1')
    rmSync(file())
    mkdirSync(file())
    equal(await find(start()), '192.0.2.1')
  })
})
