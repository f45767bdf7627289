// The process of a bad line: it carries frames between two TAP devices as line-quality.ts says. Not every kernel has
// netem, and nftables can neither delay a packet nor see its length on the wire. It runs until it is killed; the
// devices go with it. Arguments: the names of the two devices, and the quality as JSON.
import { constants, openSync, readSync, writeSync } from 'node:fs'
import koffi from 'koffi'
import { assert } from '../../../protocol/base/assert.ts'
import { failureCode } from '../../platform/failures.ts'
import { FramesOnTheWay, type LineQuality } from './line-quality.ts'

const libc = koffi.load('libc.so.6')
const ioctl = libc.func('int ioctl(int, unsigned long, void *)')
const poll = libc.func('int poll(void *, unsigned long, int)')

/**
 * TUNSETIFF with its `struct ifreq`; the flags are IFF_TAP and IFF_NO_PI. See the kernel's
 * Documentation/networking/tuntap.rst.
 */
const tunSetIff = { request: 0x400454ca, bytes: 40, flagsAt: 16, flags: 0x1002 }
/** `struct pollfd` and POLLIN of poll(2). */
const pollFd = { bytes: 8, eventsAt: 4, readable: 1 }
/** Read from one device before the other has its turn. */
const framesAtOnce = 64
const readBuffer = Buffer.alloc(65_536)

function openTap(name: string): number {
  const device = openSync('/dev/net/tun', constants.O_RDWR | constants.O_NONBLOCK)
  const request = Buffer.alloc(tunSetIff.bytes)
  request.write(name)
  request.writeUInt16LE(tunSetIff.flags, tunSetIff.flagsAt)
  assert(ioctl(device, tunSetIff.request, request) === 0, 'the kernel makes a TAP device')
  return device
}

function readFrame(device: number): Buffer | undefined {
  try {
    return Buffer.from(readBuffer.subarray(0, readSync(device, readBuffer)))
  } catch (error) {
    if (failureCode(error) === 'EAGAIN') return undefined
    throw error
  }
}

function writeFrame(device: number, frame: Buffer): void {
  try {
    writeSync(device, frame)
  } catch (error) {
    // The device is not up yet: the frame is lost, as on any line.
    if (failureCode(error) !== 'EIO') throw error
  }
}

function carry(from: number, to: number, frames: FramesOnTheWay): void {
  for (let count = 0; count < framesAtOnce; count++) {
    const frame = readFrame(from)
    if (frame === undefined) break
    frames.put(frame, performance.now(), Math.random())
  }
  for (const frame of frames.takeDue(performance.now())) writeFrame(to, frame)
}

function run(near: number, far: number, quality: LineQuality): never {
  const outward = new FramesOnTheWay(quality)
  const inward = new FramesOnTheWay(quality)
  const watched = Buffer.alloc(2 * pollFd.bytes)
  for (const [at, device] of [near, far].entries()) {
    watched.writeInt32LE(device, at * pollFd.bytes)
    watched.writeInt16LE(pollFd.readable, at * pollFd.bytes + pollFd.eventsAt)
  }
  for (;;) {
    const waitMs = Math.min(outward.nextDueMs, inward.nextDueMs) - performance.now()
    poll(watched, 2, waitMs === Infinity ? -1 : Math.max(0, Math.ceil(waitMs)))
    carry(near, far, outward)
    carry(far, near, inward)
  }
}

const [nearName = '', farName = '', qualityText = ''] = process.argv.slice(2)
const devices = [openTap(nearName), openTap(farName)] as const
writeSync(1, 'ready\n')
run(...devices, JSON.parse(qualityText))
