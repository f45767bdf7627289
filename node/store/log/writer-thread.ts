// Starts the thread that writes a log. It imports nothing of the log, so that whoever will need one can have the thread load
// beside its own modules.
import { Worker } from 'node:worker_threads'
import { youngRoom } from '../../platform/memory/young-room.ts'

/** A thread that has no log yet: openLog tells it where. */
export function startLogWriter(): Worker {
  // No flags of the main program: some, like --input-type, are refused for a file.
  return new Worker(new URL(import.meta.resolve('./log-writer.ts')), { execArgv: [], resourceLimits: youngRoom(2) })
}
