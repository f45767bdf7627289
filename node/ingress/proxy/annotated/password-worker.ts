// The thread that checks passwords, one after the other, so that a hash that is slow on purpose delays no other
// request.
import { parentPort } from 'node:worker_threads'
import { required } from '../../../../protocol/base/assert.ts'
import { isPasswordOf } from './hashes.ts'

/** What the thread is asked. It answers true or false, in the same order. */
export interface PasswordQuestion {
  readonly password: Uint8Array
  readonly hash: string
}

const port = required(parentPort ?? undefined, 'the port of the thread')
port.on('message', ({ password, hash }: PasswordQuestion) =>
  port.postMessage(isPasswordOf(Buffer.from(password), hash)),
)
