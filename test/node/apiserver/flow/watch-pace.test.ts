// A watch rests after it has written only if processors are short, and never while it has something to catch up on.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import type { WatchFrame, WatchFrames } from '../../../../node/apiserver/call.ts'
import { WatchPace } from '../../../../node/apiserver/flow/watch-pace.ts'
import { streamWatch } from '../../../../node/apiserver/http/watch-stream.ts'
import {
  answerPieceBytes,
  watchGatherLeastMs,
  watchGatherMs,
  watchRestFactor,
} from '../../../../node/apiserver/limits.ts'
import { endOfTurn } from '../../../../node/platform/turn.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

async function turns() {
  for (let turn = 0; turn < 5; turn++) await endOfTurn()
}

interface Options {
  readonly isShort: boolean
  readonly lineBytes?: number
  readonly packetMs?: number
  readonly room?: () => Promise<boolean>
}

function world({ isShort, lineBytes = 1, packetMs = 0, room }: Options) {
  const clock = new ManualClock()
  const packets: (number | undefined)[][] = []
  const waiting: WatchFrame[] = []
  let wake: (() => void) | undefined
  let isClosed = false
  const frames: WatchFrames = {
    take: () => waiting.shift(),
    whenMore: (given) => {
      wake = given
    },
    close: () => {
      isClosed = true
    },
    [Symbol.asyncIterator]: () => {
      throw new Error('a stream makes no promises')
    },
  }
  const send = (lines: readonly Uint8Array[]): Promise<boolean> | undefined => {
    packets.push(lines.map((line) => line[0]))
    if (packetMs > 0) clock.advance(packetMs)
    return room?.()
  }
  const render = (frame: WatchFrame): Uint8Array =>
    new Uint8Array(lineBytes).fill(frame.kind === 'bookmark' ? frame.revision : 0)
  const sink = { send, write: () => Promise.resolve(false), end: () => undefined }
  return {
    packets,
    isClosed: () => isClosed,
    ended: streamWatch({ frames, sink, render, pace: new WatchPace(clock, () => isShort) }),
    /** Events that are there together, after so long. */
    async happen(afterMs: number, ...events: number[]) {
      clock.advance(afterMs)
      for (const revision of events) {
        waiting.push({ kind: 'bookmark', revision, initialEnd: false })
        wake?.()
        wake = undefined
      }
      await turns()
    },
  }
}

describe('apiserver / watch pace', () => {
  it('keeps no event waiting if there is a processor to spare', async () => {
    const one = world({ isShort: false })
    for (const event of [1, 2, 3]) await one.happen(1, event)
    deepEqual(one.packets, [[1], [2], [3]])
  })

  for (const [packetMs, restMs] of [
    [0, watchGatherLeastMs],
    [4, 4 * watchRestFactor],
    [20, watchGatherMs],
  ] as const) {
    it(`lets events gather for ${restMs} ms after a write of ${packetMs} ms if processors are short, and writes at once after a quiet moment`, async () => {
      const one = world({ isShort: true, packetMs })
      await one.happen(0, 0)
      await one.happen(0, 1, 2)
      await one.happen(1, 3)
      await one.happen(restMs - 2, 4)
      deepEqual(one.packets, [[0], [1, 2]])
      await one.happen(1)
      await one.happen(2 * watchGatherMs, 5)
      deepEqual(one.packets, [[0], [1, 2], [3, 4], [5]])
    })
  }

  it('keeps no event waiting if events are too far apart to share a packet, however late the last one left', async () => {
    const one = world({ isShort: true, packetMs: 70 })
    for (const event of [1, 2, 3, 4]) await one.happen(30, event)
    deepEqual(one.packets, [[1], [2], [3], [4]])
  })

  it('leaves time for requests if events come faster than they are written', async () => {
    const one = world({ isShort: true, packetMs: 200 })
    await one.happen(0, 1)
    await one.happen(0, 2, 3)
    await one.happen(0, 4, 5)
    deepEqual(one.packets, [[1], [2, 3]])
    await one.happen(watchGatherMs)
    deepEqual(one.packets, [[1], [2, 3], [4, 5]])
  })

  it('sends a backlog piece by piece, each as soon as the client has taken the last', async () => {
    let taken = Promise.withResolvers<boolean>()
    const one = world({
      isShort: true,
      lineBytes: answerPieceBytes / 2,
      room: () => (taken = Promise.withResolvers<boolean>()).promise,
    })
    await one.happen(0, 1, 2, 3)
    deepEqual(one.packets, [[1, 2]])
    taken.resolve(true)
    await turns()
    deepEqual(one.packets, [[1, 2], [3]])
  })

  it('ends when the client is gone, or a write fails', async () => {
    const gone = world({ isShort: false, room: () => Promise.resolve(false) })
    const broken = world({
      isShort: false,
      room: () => {
        throw new Error('broken')
      },
    })
    await Promise.all([gone.ended, rejects(broken.ended, /broken/), gone.happen(0, 1), broken.happen(0, 1)])
    equal(gone.isClosed() && broken.isClosed(), true)
  })
})
