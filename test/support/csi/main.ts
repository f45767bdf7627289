// The tests' storage driver as a process of its own: its only argument is CsiDriverOptions as JSON. It ends by a
// signal, and takes its sockets away then.
import { CsiDriver } from './driver.ts'

const driver = await CsiDriver.start(JSON.parse(process.argv[2] ?? '{}'))
for (const signal of ['SIGTERM', 'SIGINT'] as const) {
  process.once(signal, () => {
    driver.stop()
    process.exit(0)
  })
}
