// The priority level and the FlowSchema that a cluster gets with its first FlowSchema. They limit nothing, but other
// schemas can refer to the level, and administrators can assign all remaining requests to another one.
import type { FlowSchema, PriorityLevelConfiguration } from '../../objects/generated/flowcontrol-v1.ts'

/** The level whose requests never wait. */
export const exemptLevel = {
  metadata: { name: 'exempt' },
  spec: { type: 'Exempt' },
} satisfies PriorityLevelConfiguration

/** Matches every request that no other schema matches. */
export const catchAllSchema = {
  metadata: { name: 'catch-all' },
  spec: {
    matchingPrecedence: 10_000,
    priorityLevelConfiguration: { name: exemptLevel.metadata.name },
    distinguisherMethod: { type: 'ByUser' },
    rules: [
      {
        subjects: [{ kind: 'Group', group: { name: '*' } }],
        resourceRules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'], clusterScope: true }],
        nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['*'] }],
      },
    ],
  },
} satisfies FlowSchema
