// What is kept of deleted volumes, by the command: it is shown, and only what was named is deleted.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { DeletedVolumeStatus } from '../../../../../node/base/volume-status.ts'
import { TestCommand } from '../../../../support/cli/command.ts'

const kept = (claim: string, volume: string, peer = 'amber'): DeletedVolumeStatus => ({
  claim,
  volume,
  peer,
  sizeBytes: 2e9,
  ageMs: 900_000,
  isPeerAway: peer === 'basil',
  key: `${volume}@1`,
})

describe('cli / verbs / volumes / deleted', () => {
  let command: TestCommand
  let asked: unknown[]
  beforeEach(async () => {
    command = new TestCommand()
    asked = []
    await command.serve({
      'GET /volumes/deleted': () =>
        Promise.resolve({
          deleted: [kept('shop/data', 'a'), kept('shop/cache', 'b', 'basil'), kept('shopping/data', 'c')],
        }),
      'POST /volumes/purge': async ({ body }) => void asked.push(await body()),
    })
  })
  afterEach(() => command.end())

  it('lists what is kept', async () => {
    deepEqual((await command.ask('volume', 'deleted')).out.slice(0, 3), [
      'NAME            PEER           SIZE     DELETED   VOLUME',
      'shop/data       amber          2.0 GB   15m ago   a',
      'shop/cache      basil (gone)   2.0 GB   15m ago   b',
    ])
  })

  it('purges a namespace and no other, and says when a peer that is away does it', async () => {
    const { out } = await command.ask('volume', 'purge', 'shop/', '--yes')
    deepEqual(asked, [
      { peer: 'amber', keys: ['a@1'] },
      { peer: 'basil', keys: ['b@1'] },
    ])
    match(out.at(-1) ?? '', /basil deletes 1 volume \(2.0 GB\) as soon as it is back/)
  })

  it('purges nothing unless it is told what', async () => {
    for (const words of [[], ['shop'], ['shop/data', '--all']])
      equal((await command.ask('volume', 'purge', ...words, '--yes')).status, 2, words.join(' '))
    deepEqual(asked, [])
  })
})
