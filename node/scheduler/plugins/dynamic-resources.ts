// A Pod goes only where its claims of devices can be met, and rather where they get their first choice. The answers
// come from a part that is loaded with the first Pod that needs it (../devices). Source: Kubernetes reference,
// scheduling plugins, DynamicResources.
import type { Plugin } from '../types.ts'

export const dynamicResources: Plugin = {
  name: 'DynamicResources',
  weight: 2,
  prepare: (_, { devices }) => devices?.verdict ?? {},
}
