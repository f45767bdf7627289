// A worker gets the room for young objects that it asks for, once the main thread's flag is taken back as main.ts does.
import { equal } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { youngRoom } from '../../../node/platform/young-room.ts'

const fill = `
  let [kept, most] = [[], 0]
  for (let i = 0; i < 2e6; i++) {
    kept = i % 1e5 === 0 ? [] : [{ i }, kept]
    if (i % 1e4 === 0) most = Math.max(most, require('node:v8').getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size)
  }
  require('node:fs').writeSync(1, Math.floor(most / 2 ** 21) + ' ')`

describe('platform / young room', () => {
  it('holds for a worker, while the main thread keeps its own', () => {
    const script = `
      require('node:v8').setFlagsFromString('--max-semi-space-size=0');
      ${fill}
      new (require('node:worker_threads').Worker)(${JSON.stringify(fill)}, { eval: true, resourceLimits: ${JSON.stringify(youngRoom(2))} })`
    equal(execFileSync(process.execPath, ['--max-semi-space-size=8', '-e', script], { encoding: 'utf8' }), '8 2 ')
  })
})
