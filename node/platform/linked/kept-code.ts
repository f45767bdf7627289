// Keeps the code that V8 has compiled on disk, so that the next start needs no compiler.
import { flushCompileCache } from 'node:module'

/** Only a script of the linked program has it, as a parameter (script.ts). */
declare const keepLinkedCode: (() => void) | undefined

/** By then a thread has run what a start runs. */
const startMs = 4_000

/** Keeps what was compiled so far, unless that was done by an earlier run. */
export const keepCompiledCode = typeof keepLinkedCode === 'function' ? keepLinkedCode : flushCompileCache

/** The same a little later. Call once, when a thread has loaded its modules. */
export function keepCodeAfterStart(): void {
  setTimeout(keepCompiledCode, startMs).unref()
}
