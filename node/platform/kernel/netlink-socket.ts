// A netlink socket for requests to the kernel and its notifications, which Node does not have. Linux only.
// Source: netlink(7).
import { closeSync, constants, readSync, write } from 'node:fs'
import os from 'node:os'
import { getSystemErrorName, promisify } from 'node:util'
import koffi from 'koffi'
import { expecting } from '../failures.ts'

const netlinkFamily = 16
const rawSocket = 3
const closeOnExec = 0o2_000_000
/** An answer has a header, and then the negated number of the error. */
const errorOffset = 16

/** A sockaddr_nl has the family, the port and the mask of groups. */
const addressBytes = 12
const groupsOffset = 8

const libc = koffi.load('libc.so.6')
const socket = libc.func('int socket(int, int, int)')
const bind = libc.func('int bind(int, const void *, unsigned int)')
const recv = libc.func('long recv(int, void *, size_t, int)')

/** It stays open until it is closed, or the process ends. */
export class NetlinkSocket {
  readonly #descriptor: number

  constructor(protocol: number) {
    this.#descriptor = socket(netlinkFamily, rawSocket | constants.O_NONBLOCK | closeOnExec, protocol)
  }

  /** Sends messages that ask for no acknowledgement. Answers the name of the first error, if there is one. */
  async send(messages: Buffer): Promise<string | undefined> {
    if (this.#descriptor < 0) return 'no netlink socket'
    // The kernel handles them before the call returns.
    await promisify(write)(this.#descriptor, messages)
    const errors: string[] = []
    const answer = Buffer.alloc(errorOffset + 4)
    while (this.#read(answer) > 0) errors.push(getSystemErrorName(answer.readInt32LE(errorOffset)))
    return errors[0]
  }

  /** Joins multicast groups, by their numbers up to 32. Answers whether the kernel allowed it. */
  join(groups: readonly number[]): boolean {
    const address = Buffer.alloc(addressBytes)
    address.writeUInt16LE(netlinkFamily)
    const mask = groups.reduce((sum, group) => sum + 2 ** (group - 1), 0)
    address.writeUInt32LE(mask, groupsOffset)
    return bind(this.#descriptor, address, address.length) === 0
  }

  /** Discards the notifications that have come. Answers whether there were any, or some may have been lost. */
  drain(): boolean {
    let count = 0
    while (recv(this.#descriptor, null, 0, 0) >= 0) count++
    return count > 0 || koffi.errno() !== os.constants.errno.EAGAIN
  }

  close(): void {
    if (this.#descriptor >= 0) closeSync(this.#descriptor)
  }

  #read(answer: Buffer): number {
    try {
      return readSync(this.#descriptor, answer)
    } catch (error) {
      return expecting(['EAGAIN'], 0)(error)
    }
  }
}
