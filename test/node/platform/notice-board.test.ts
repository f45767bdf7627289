// Notices between threads: the newest is read once, nobody waits for the other, and what finds no room is refused.
import { strict as assert } from 'node:assert'
import { Worker } from 'node:worker_threads'
import { NoticeBoard, noticeMemory } from '../../../node/platform/notice-board.ts'

describe('platform / notice board', () => {
  it('gives the newest notice, once', () => {
    const memory = noticeMemory(1_000)
    const [writer, reader] = [new NoticeBoard<unknown>(memory), new NoticeBoard<unknown>(memory)]
    assert.equal(reader.news(), undefined)
    assert.ok(writer.write({ first: true }))
    assert.ok(writer.write({ until: Infinity, missing: undefined, many: [1, 2] }))
    assert.deepEqual(reader.news(), { until: Infinity, missing: undefined, many: [1, 2] })
    assert.equal(reader.news(), undefined)
  })

  it('refuses what is too long, and what comes while the other one reads; the last notice stays', () => {
    const memory = noticeMemory(100)
    const [writer, reader] = [new NoticeBoard<string>(memory), new NoticeBoard<string>(memory)]
    assert.ok(writer.write('short'))
    assert.ok(!writer.write('long'.repeat(100)))
    const isTaken = new Int32Array(memory, 0, 1)
    isTaken[0] = 1
    assert.ok(!writer.write('late'))
    assert.equal(reader.news(), undefined)
    isTaken[0] = 0
    assert.equal(reader.news(), 'short')
  })

  it('never gives half a notice to another thread', async () => {
    const memory = noticeMemory(10_000)
    const url = new URL('../../../node/platform/notice-board.ts', import.meta.url).href
    const writer = new Worker(
      `import(${JSON.stringify(url)}).then(({ NoticeBoard }) => {
      const board = new NoticeBoard(require('node:worker_threads').workerData)
      for (let number = 1; number <= 20_000; number++) board.write(Array(number % 100 + 1).fill(number))
      while (!board.write('end'));
    })`,
      { eval: true, workerData: memory },
    )
    const reader = new NoticeBoard<readonly number[] | 'end'>(memory)
    let last = 0
    for (let notice = reader.news(); notice !== 'end'; notice = reader.news()) {
      if (notice === undefined)
        await new Promise((resolve) => {
          setImmediate(resolve)
        })
      else {
        const [number = 0] = notice
        assert.ok(number > last && notice.length === (number % 100) + 1 && notice.every((each) => each === number))
        last = number
      }
    }
    await writer.terminate()
  })
})
