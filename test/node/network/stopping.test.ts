// Stopping the parts of the network when some of them fail.
import { deepEqual } from 'node:assert/strict'
import { silentLogger } from '../../../node/base/logger.ts'
import { stopEach } from '../../../node/network/stopping.ts'

describe('network / stopping', () => {
  it('logs each failure, stops the other parts and resolves', async () => {
    const seen: string[] = []
    const throwing = (): never => {
      throw new Error('at once')
    }
    const logger = { ...silentLogger, error: () => seen.push('logged') }
    await stopEach([throwing, () => Promise.reject(new Error('later')), () => seen.push('stopped')], logger)
    deepEqual(seen, ['logged', 'logged', 'stopped'])
  })
})
