// What a bad line does to frames: when they arrive, which are lost, and how many it holds.
import { deepEqual, equal } from 'node:assert/strict'
import { FramesOnTheWay, framesOnTheWayMost, goodLine } from '../../../../node/cli/machines/line-quality.ts'

function frame(packetBytes: number, type = 0x0800): Buffer {
  const bytes = Buffer.alloc(14 + packetBytes)
  bytes.writeUInt16BE(type, 12)
  return bytes
}

describe('cli / machines / line quality', () => {
  it('hands out frames in their order when their delay is over', () => {
    const line = new FramesOnTheWay({ ...goodLine, delayMs: 150 })
    line.put(frame(100), 0, 0)
    line.put(frame(200), 10, 0)
    equal(line.nextDueMs, 150)
    deepEqual(
      [149, 150, 500].map((nowMs) => line.takeDue(nowMs)),
      [[], [frame(100)], [frame(200)]],
    )
    equal(line.nextDueMs, Infinity)
  })

  it('loses its share of packets, but no ARP', () => {
    const line = new FramesOnTheWay({ ...goodLine, lossPercent: 2 })
    for (let turn = 0; turn < 100; turn++) line.put(frame(100), 0, (turn + 0.5) / 100)
    line.put(frame(28, 0x0806), 0, 0)
    equal(line.takeDue(0).length, 99)
  })

  it('drops what it has no room for', () => {
    const line = new FramesOnTheWay(goodLine)
    for (let turn = 0; turn <= framesOnTheWayMost; turn++) line.put(frame(100), 0, 0)
    equal(line.takeDue(0).length, framesOnTheWayMost)
  })
})
