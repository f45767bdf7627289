// Mocha loads this for every run. Loops confine unexpected exceptions, so a test would not notice one; here each of
// them fails the run, unless the test has asked for it.
import { inspect } from 'node:util'
import { describeException, type ExceptionReport, onException } from '../../node/base/exceptions.ts'

const reports: ExceptionReport[] = []
const unclaimed = new Map<string, string>()

onException((report) => reports.push(report))

/** The exceptions since the test began or last asked. They no longer fail the run. */
export const takeExceptions = (): readonly ExceptionReport[] => reports.splice(0)

function collect(title: string): void {
  for (const report of takeExceptions()) unclaimed.set(`${title}: ${describeException(report)}`, inspect(report.error))
}

/** They fail the run at its end: a root `afterEach` that throws would skip all further tests. */
export const mochaHooks: Mocha.RootHookObject = {
  afterEach(this: Mocha.Context): void {
    collect(this.currentTest?.fullTitle() ?? '')
  },
  afterAll(): void {
    collect('after the tests')
    const texts = [...unclaimed].map(([what, stack]) => `${what}\n${stack}`)
    unclaimed.clear()
    if (texts.length > 0) throw new Error(texts.join('\n'))
  },
}
