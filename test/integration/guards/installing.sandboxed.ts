// The flags that keep a command from writing to the machine. flags.test.ts runs this file in a sandbox.
import { MachineBench } from './benches/machine.ts'
import { installingRows } from './flags/installing.ts'
import { assertFlagsPrevent, titleOf } from './guard.ts'

describe('guards / installing', () => {
  let machine: MachineBench
  beforeEach(async () => void (machine = await MachineBench.start()))
  afterEach(() => machine.stop())

  for (const row of installingRows) it(titleOf(row), () => assertFlagsPrevent(machine, row, () => row.arrange(machine)))
})
