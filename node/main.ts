// Where the process starts: in the linked program if there is one and no source has changed since, otherwise in the sources.
// It does nothing else, since all that it imports is loaded twice.
import { join } from 'node:path'
import { linkedStart } from './platform/linked-program.ts'

const verb = process.argv[2]
await import(linkedStart(join(import.meta.dirname, '..'), verb === 'daemon', verb === 'deploy') ?? './start.ts')
