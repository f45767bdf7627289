// Makes node/identity/generated/bootstrap-policy.ts: the cluster roles, roles and bindings that a new cluster has, as compact JSON,
// with the aggregated roles filled in.
import { newestRelease, records } from './facts.ts'
import type { Generated } from './facts.ts'

export const generated: Generated = new Map([['node/identity/generated/bootstrap-policy.ts', `// The RBAC objects that every cluster begins with, as Kubernetes ${newestRelease()} makes them; written by test/generate/bootstrap.ts.
// One JSON object a line; node/identity/bootstrap-policy.ts reads it. Not edited by hand.

/** The objects as text, one a line. */
export const bootstrapPolicyText = String.raw\`
${records('bootstrap').join('\n').replaceAll('`', '\\u0060')}
\`
`]])
