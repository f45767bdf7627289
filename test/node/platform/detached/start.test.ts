// A detached program is known by its own process id, and has the environment that it was given.
import { equal } from 'node:assert/strict'
import { mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startDetached } from '../../../../node/platform/detached/program.ts'
import { ifMissing } from '../../../../node/platform/failures.ts'
import { eventually } from '../../../support/eventually.ts'

describe('platform / detached / start', () => {
  it('answers the process id of the program itself', async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'shoal-detached-'))
    const errors = join(folder.path, 'errors')
    const program = {
      build: 'test',
      executable: '/bin/sh',
      args: ['-c', 'echo "$WORDS$HOME $$" >&2'],
      environment: { WORDS: 'a b' },
    }
    const { stdout } = await startDetached(program, errors)
    const written = (): Promise<string> => readFile(errors, 'utf8').catch(ifMissing(''))
    await eventually('its line', async () => (await written()).endsWith('\n'), 10_000)
    equal(await written(), `a b ${stdout}`)
  })
})
