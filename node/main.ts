// Where the process starts: in the linked program if there is one and no source has changed since, otherwise in the sources.
// It does nothing else, since all that it imports is loaded twice.
import { join } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { linkedStart } from './platform/linked-program.ts'

// The launcher says why V8 is started without protection keys, which it takes at its start or never. As long as any such flag is not as
// usual, V8 refuses the compiled code of Node's own modules, and each thread compiles them: a tenth of a daemon's start.
setFlagsFromString('--memory-protection-keys')
// The launcher's room for young objects is for this thread, which has it now. It would overrule what each other thread asks for.
setFlagsFromString('--max-semi-space-size=0')

const verb = process.argv[2]
await import(linkedStart(join(import.meta.dirname, '..'), verb === 'daemon', verb === 'deploy') ?? './start.ts')
