// A netlink socket for requests to the kernel, which Node does not have. Linux only. Source: netlink(7).
import { closeSync, constants, readSync, write } from 'node:fs'
import { getSystemErrorName, promisify } from 'node:util'
import koffi from 'koffi'
import { expecting } from '../failures.ts'

const netlinkFamily = 16
const rawSocket = 3
const closeOnExec = 0o2_000_000
/** An answer has a header, and then the negated number of the error. */
const errorOffset = 16

const socket = koffi.load('libc.so.6').func('int socket(int, int, int)')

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
