// Writes into the status of each validating policy what type checking finds. A controller from the composition root,
// because it needs the expression language, which it loads with the first policy. Source: Kubernetes API reference,
// ValidatingAdmissionPolicyStatus.
import { customResourceDefinitions, resourceType } from '../client/resource-types.ts'
import { type ControllerFactory, settled } from '../controllers/controller.ts'
import { patchStatus } from '../controllers/writing.ts'
import type { ValidatingAdmissionPolicy } from '../objects/generated/admissionregistration-v1.ts'
import { resources } from '../resources/registry.ts'

const policyType = resourceType<ValidatingAdmissionPolicy>(
  'admissionregistration.k8s.io',
  'v1',
  'validatingadmissionpolicies',
  'ValidatingAdmissionPolicy',
  false,
)

/** Makes the controller. Keys are names of policies. */
export const policyStatusController: ControllerFactory = ({ client, informers }) => {
  const policies = informers.of(policyType)
  return {
    name: 'policy-status',
    watch: (sink) => policies.onChange(({ object }) => sink.add(object.metadata.name ?? '')),
    reconcile: async (key) => {
      const policy = policies.cache.get(key)
      const generation = policy?.metadata.generation
      if (policy === undefined || policy.status?.observedGeneration === generation) return settled
      const { typeWarnings } = await import('../resources/admission/type-checking.ts')
      // Read anew: a definition and its policy are often applied together.
      const { items } = await client.resource(customResourceDefinitions).list()
      const warnings = typeWarnings(policy, resources, items)
      const typeChecking = { expressionWarnings: warnings.length === 0 ? null : warnings }
      await patchStatus(client, policies, policy, { observedGeneration: generation, typeChecking })
      return settled
    },
  }
}
