// What is staged in place of the files that restic could not read.
import { deepEqual } from 'node:assert/strict'
import { unreadPaths } from '../../../../node/copies/restic/paths.ts'

describe('copies / restic / paths', () => {
  it('takes a directory for a name that JSON has lost, and the whole volume for an unknown path', () => {
    const items = ['/in/v/a', 'v/é', '/v/b/', '/in/v/c/caf\uFFFD/d', '/elsewhere', '']
    const stderr = items.map((item) => JSON.stringify({ message_type: 'error', item })).join('\n')
    deepEqual(unreadPaths('/in/v', `${stderr}\nWarning`), ['v/a', 'v/\xc3\xa9', 'v/b', 'v/c', 'v', 'v'])
  })
})
