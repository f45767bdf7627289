// Rooms of volumes whose storage takes long, or does not answer.
import { deepEqual, equal } from 'node:assert/strict'
import type { Room } from '../../../../node/kubelet/volumes/guarded-paths.ts'
import type { ReadyVolume } from '../../../../node/kubelet/volumes/ready-volumes.ts'
import { VolumeRooms } from '../../../../node/kubelet/volumes/volume-rooms.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('kubelet / volumes / volume rooms', () => {
  it('are measured once a minute; who asks meanwhile, or while nobody answers, gets the last one', async () => {
    const clock = new ManualClock()
    const rooms = new VolumeRooms(clock)
    const room = (bytes: number): Room => ({ bytes, freeBytes: 0, availableBytes: 0, inodes: 0, freeInodes: 0 })
    const answers: Promise<Room>[] = [
      Promise.resolve(room(1)),
      new Promise(() => undefined),
      Promise.reject(new Error('gone')),
    ]
    let asked = 0
    const volume: ReadyVolume = {
      plugin: 'p',
      path: '/v',
      claim: undefined,
      measure: () => answers[asked++] ?? Promise.resolve(undefined),
    }
    const ask = async (): Promise<number | undefined> => {
      const answer = rooms.of(volume)
      clock.advance(1_000)
      return (await answer)?.bytes
    }
    deepEqual([await ask(), await ask(), asked], [1, 1, 1])
    clock.advance(60_000)
    deepEqual([await ask(), asked], [1, 2])
    clock.advance(60_000)
    equal(await ask(), undefined)
  })
})
