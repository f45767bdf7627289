// The extension points of the API server. All are required, so that a guard cannot be left out by accident.
import type { RouteAccess } from '../base/control.ts'
import type { NodeView } from './access/node-authorizing.ts'
import type { AdmissionFeatures } from './admission/types.ts'
import type { Answer, Call } from './call.ts'
import type { RollbackDeps } from './dashboard/rollback.ts'
import type { ResourceRequest } from './request-info.ts'
import type { BeforeEviction } from './subresources/types.ts'
import type { UsageDeps } from './usage/answers.ts'

/** A path that a feature serves. Its parameter `namespace` names the namespace in which it is authorized. */
export interface FeaturePath {
  /** What a request for it is to RBAC and the audit policy. */
  readonly authorizedAs: Pick<ResourceRequest, 'verb' | 'group' | 'version' | 'resource' | 'subresource'>
  readonly answer: (deps: UsageDeps, call: Call) => Promise<Answer>
}

/** What features add to the API server. */
export interface ApiFeatures {
  readonly admission: AdmissionFeatures
  readonly nodeNeedsSecret: NodeView['needsSecret']
  readonly beforeEviction: BeforeEviction
  readonly paths: ReadonlyMap<string, FeaturePath>
  /** The routes of the control socket. */
  readonly commandRoutes: readonly RouteAccess[]
  readonly loadRollback: RollbackDeps['loadRollback']
}
