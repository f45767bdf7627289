// All functions that expressions have in Kubernetes, each library with the release in which it came.
// Source: Kubernetes documentation, "Common Expression Language in Kubernetes".
import { comprehensionFunctions } from '../comprehensions.ts'
import { functionsOf } from '../functions.ts'
import type { Functions } from '../functions.ts'
import { optionalFunctions } from '../optionals.ts'
import { standardFunctions } from '../standard.ts'
import { authorizerFunctions } from './authorizer.ts'
import { formatFunctions } from './formats.ts'
import { laterListFunctions, listFunctions } from './lists.ts'
import { networkFunctions } from './network.ts'
import { quantityFunctions, versionFunctions } from './quantities.ts'
import { stringFunctions } from './strings.ts'

export const kubernetesFunctions: Functions = functionsOf(
  standardFunctions,
  optionalFunctions,
  comprehensionFunctions,
  stringFunctions,
  listFunctions,
  laterListFunctions,
  networkFunctions,
  quantityFunctions,
  versionFunctions,
  formatFunctions,
  authorizerFunctions,
)
