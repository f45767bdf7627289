// What a bad line does to the Ethernet frames on it: it loses some, drops those that are too long, and delays the
// others. Pure: time and chance are arguments, and line-main.ts moves the frames.

/** How good a line is, the same in both directions. */
export interface LineQuality {
  /** Longer IP packets are dropped without an ICMP message. Below Ethernet's, fragments are dropped too. */
  readonly mtuBytes: number
  readonly lossPercent: number
  readonly delayMs: number
}

/** Of every line at first. */
export const goodLine: LineQuality = { mtuBytes: 1500, lossPercent: 0, delayMs: 0 }

/** Whether the line does nothing to its frames. */
export const isGood = ({ mtuBytes, lossPercent, delayMs }: LineQuality): boolean =>
  mtuBytes === goodLine.mtuBytes && lossPercent === 0 && delayMs === 0

/** On their way in one direction. More are dropped, as by the full queue of a router. */
export const framesOnTheWayMost = 8_192

const ethernet = { typeAt: 12, headerBytes: 14, ipv4: 0x0800, ipv6: 0x86dd, arp: 0x0806 }
/** RFC 791, 3.1: the flag "more fragments" and the offset. */
const ipv4Fragment = { at: ethernet.headerBytes + 6, mask: 0x3fff }
/** RFC 8200, 4.5. */
const ipv6Fragment = { at: ethernet.headerBytes + 6, nextHeader: 44 }

function isFragment(frame: Buffer): boolean {
  const type = frame.readUInt16BE(ethernet.typeAt)
  if (type === ethernet.ipv4) return (frame.readUInt16BE(ipv4Fragment.at) & ipv4Fragment.mask) !== 0
  return type === ethernet.ipv6 && frame[ipv6Fragment.at] === ipv6Fragment.nextHeader
}

/** One direction of a line. */
export class FramesOnTheWay {
  readonly #quality: LineQuality
  readonly #frames: { readonly frame: Buffer; readonly dueMs: number }[] = []

  constructor(quality: LineQuality) {
    this.#quality = quality
  }

  /** Takes a frame, or drops it. `chance` is from 0 to below 1. */
  put(frame: Buffer, nowMs: number, chance: number): void {
    if (this.#frames.length >= framesOnTheWayMost || !this.#passes(frame, chance)) return
    this.#frames.push({ frame, dueMs: nowMs + this.#quality.delayMs })
  }

  #passes(frame: Buffer, chance: number): boolean {
    const { mtuBytes, lossPercent } = this.#quality
    // Runts have no headers to read.
    if (frame.length < ipv4Fragment.at + 2) return false
    // The line stands for a long path, on which no ARP travels. A lost question would stop everything for a second.
    if (frame.readUInt16BE(ethernet.typeAt) === ethernet.arp) return true
    if (frame.length - ethernet.headerBytes > mtuBytes) return false
    if (mtuBytes < goodLine.mtuBytes && isFragment(frame)) return false
    return chance * 100 >= lossPercent
  }

  /** When the next frame arrives; infinite if none is on its way. */
  get nextDueMs(): number {
    return this.#frames[0]?.dueMs ?? Infinity
  }

  /** Hands out the frames that have arrived, in their order. */
  takeDue(nowMs: number): readonly Buffer[] {
    const firstLater = this.#frames.findIndex(({ dueMs }) => dueMs > nowMs)
    const count = firstLater === -1 ? this.#frames.length : firstLater
    return this.#frames.splice(0, count).map(({ frame }) => frame)
  }
}
