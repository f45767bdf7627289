// The contract of a resource of the core group of which nothing is stored. They are listed in registry.ts.
import type { ResourceDefinition } from '../../resources/types.ts'
import type { Answer, Call } from '../call.ts'
import type { ResourceRequest } from '../request-info.ts'
import type { Rest } from '../rest.ts'

/** The works that Kubernetes runs as programs of their own. */
export type Work = 'controllers' | 'scheduler'

/** What their answers are made of. */
export interface UnstoredDeps {
  readonly rest: Rest
  /** Whether a living peer does that work. */
  readonly isWorking: (work: Work) => boolean
}

/** A resource that is made for each request, or only taken in. */
export interface Unstored {
  /** For discovery, admission and columns. */
  readonly definition: ResourceDefinition
  /** Of a request with one of the definition's verbs. */
  readonly answer: (deps: UnstoredDeps, call: Call, info: ResourceRequest) => Promise<Answer>
}
