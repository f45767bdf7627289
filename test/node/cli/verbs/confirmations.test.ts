// A command that destroys data or keys sends its request only after the user has typed the word that it asks for.
import { deepEqual, equal } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import readline from 'node:readline/promises'
import { mock } from 'node:test'
import { badArgument } from '../../../../node/cli/errors.ts'
import { TestCommand } from '../../../support/cli/command.ts'

const volume = { claim: 'shop/data', volume: 'v', peer: 'b', peerState: 'gone', pods: [], sizeBytes: 1, ageMs: 1 }
const plan = {
  changes: [],
  going: [],
  conflicts: [],
  left: [],
  steps: [{ verb: 'delete', kind: 'Namespace', namespace: '', name: 'shop' }],
}

describe('cli / verbs / confirmations', () => {
  const { isTTY } = process.stdin
  let command: TestCommand
  let typed: string
  let requests: number

  /** The refusal ends the command, which would otherwise wait for the result. */
  async function countAndRefuse(): Promise<never> {
    requests++
    throw badArgument.make({ argument: 'request', expected: 'none' })
  }

  beforeEach(async () => {
    command = new TestCommand()
    requests = 0
    process.stdin.isTTY = true
    mock.method(readline, 'createInterface', () => ({ question: async () => typed, close: () => {} }))
    syncBuiltinESMExports()
    writeFileSync(join(command.directory, 'archive'), '')
    await command.serve({
      'GET /tokens': async () => [],
      'GET /keys/rotation': async () => ({ tokenSecrets: [] }),
      'GET /recovery': async () => ({ chosen: 'a', survivors: [], missing: [], ahead: [] }),
      'GET /volumes': async () => ({ volumes: [volume] }),
      'GET /volumes/deleted': async () => ({ deleted: [volume] }),
      'POST /keys': countAndRefuse,
      'POST /keys/rotation': countAndRefuse,
      'POST /recovery': countAndRefuse,
      'POST /volumes/abandon': countAndRefuse,
      'POST /volumes/content': countAndRefuse,
      'POST /volumes/purge': countAndRefuse,
      'POST /undo': async ({ body }) => (JSON.stringify(await body()).includes('"do":true') ? countAndRefuse() : plan),
    })
  })
  afterEach(() => {
    process.stdin.isTTY = isTTY
    mock.reset()
    syncBuiltinESMExports()
    return command.end()
  })

  for (const [line, word] of Object.entries({
    'keys rotate': 'keys',
    'recover --new-keys': 'keys',
    'recover --alone': 'a',
    'volume abandon shop/data': 'shop/data',
    'volume restore shop/data archive': 'shop/data',
    'volume purge --all': 'purge',
    undo: 'undo',
  })) {
    it(`${line} needs the word ${word}`, async () => {
      const args = line.split(' ').map((arg) => (arg === 'archive' ? join(command.directory, arg) : arg))
      typed = 'no'
      const { status, out, err } = await command.ask(...args)
      deepEqual([status, out.at(-1), requests], [1, 'Nothing was done.', 0], err.join('\n'))
      typed = word
      await command.ask(...args)
      equal(requests, 1)
    })
  }
})
