// What V8 has made of the sources stays on disk, so that the next start needs no compiler. Node does it when it is told
// to. Scripts of the linked program do it themselves (script.ts), and linking puts that in place of this file.
import { flushCompileCache } from 'node:module'

/** Keeps what was compiled so far, unless that was done by an earlier run. */
export const keepCompiledCode = (): void => flushCompileCache()
