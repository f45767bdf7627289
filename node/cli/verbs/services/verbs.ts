// The verbs for the services of a deployed project. People type them all day, so they load without the other verbs:
// `commandPartOf` in platform/linked-program.ts knows their names.
import type { Verb } from '../../verb.ts'
import { logsVerb } from '../logs.ts'
import { cpVerb, execVerb, portForwardVerb, runVerb } from './access.ts'
import { lsVerb, psVerb, restartVerb, scaleVerb, startVerb, stopVerb } from './lifecycle.ts'

/** In the order of `shoal --help`. */
export const serviceVerbs: readonly Verb[] = [
  lsVerb,
  psVerb,
  logsVerb,
  execVerb,
  runVerb,
  restartVerb,
  stopVerb,
  startVerb,
  scaleVerb,
  cpVerb,
  portForwardVerb,
]
