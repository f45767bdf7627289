// A worker gets the room for young objects that it asks for, once the main thread's flag is taken back as main.ts does.
import { ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { youngRoom } from '../../../../node/platform/tuning/young-room.ts'

const fill = `
  let [kept, sizes] = [[], []]
  for (let i = 0; i < 2e6; i++) {
    kept = i % 1e5 === 0 ? [] : [{ i }, kept]
    if (i % 1e4 === 0) sizes.push(require('node:v8').getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size)
  }
  require('node:fs').writeSync(1, sizes.sort((a, b) => a - b)[150] / 2 ** 21 + ' ')`

describe('platform / tuning / young room', () => {
  it('holds for a worker, while the main thread keeps its own', () => {
    const script = `
      require('node:v8').setFlagsFromString('--max-semi-space-size=0');
      ${fill}
      new (require('node:worker_threads').Worker)(${JSON.stringify(fill)}, { eval: true, resourceLimits: ${JSON.stringify(youngRoom(2))} })`
    const said = execFileSync(process.execPath, ['--max-semi-space-size=16', '-e', script], { encoding: 'utf8' })
    const [main = 0, worker = 0] = said.split(' ').map(Number)
    // V8 counts pages that it is moving as well, and more of them on a busy machine: so the upper quartile is taken,
    // not the most.
    ok(main >= 8 && worker >= 1 && worker < 4, said)
  })
})
