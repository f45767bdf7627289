// When an idle daemon collects garbage and trims its allocator.
import { equal } from 'node:assert/strict'
import { type IdleCheck, IdleRelease } from '../../../../node/platform/tuning/idle-release.ts'

const idle: IdleCheck = { processShare: 0.01, heapBytes: 40e6, growthBytes: 3e6, isCrowded: false }

function steps(...checks: readonly IdleCheck[]): string {
  const release = new IdleRelease()
  return checks.map((check) => release.next(check)).join(' ')
}

describe('platform / tuning / idle release', () => {
  it('trims at each check and collects at every fourth', () => {
    equal(steps(...Array.from({ length: 8 }, () => idle)), 'trim trim trim collect trim trim trim collect')
  })

  it('does nothing under load, and counts again afterwards', () => {
    equal(steps(idle, idle, idle, { ...idle, processShare: 0.1 }, idle), 'trim trim trim nothing trim')
  })

  it('collects only once memory has grown', () => {
    equal(steps(idle, idle, idle, { ...idle, growthBytes: 1e6 }, idle), 'trim trim trim trim collect')
  })

  it('leaves a large heap alone', () => {
    equal(steps({ ...idle, heapBytes: 80e6 }), 'nothing')
  })

  it('postpones a collection while threads wait for a processor', () => {
    equal(steps(idle, idle, idle, { ...idle, isCrowded: true }, idle), 'trim trim trim trim collect')
  })
})
