// When V8 gives a function to Turbofan, its slowest and best compiler. A request passes a thousand functions once each,
// and few of them gain much over what the quick compiler, Maglev, has made. By V8's own rule a peer spent up to a tenth
// of its first busy minute on compiling them.
import { setFlagsFromString } from 'node:v8'
import type { Clock, Timer } from '../../base/clock.ts'
import { keepAfterMs } from './settling.ts'

/** Twenty times V8's own number. Loops count too, so what is really hot still gets there within seconds. */
const turbofanCalls = 60_000

/**
 * From a moment after `settle` on, for all threads. No sooner: the next start would refuse code that was kept under
 * another rule.
 */
export function deferTurbofan(clock: Clock): Timer {
  return clock.after(keepAfterMs + 1_000, () => setFlagsFromString(`--invocation-count-for-turbofan=${turbofanCalls}`))
}
