// Where the process starts: in the linked program if there is one and no source has changed since, otherwise in the sources.
// It does nothing else, since all that it imports is loaded twice.
import { commandPartOf, linkedStart } from './platform/linked-program.ts'

const words = process.argv.slice(2)
const linked = linkedStart(`${import.meta.dirname}/..`, words[0] === 'daemon', commandPartOf(words))
await import(linked ?? './start.ts')
