// Service accounts: identities that Pods use. Their tokens are made by the subresource `token`, outside this zone.
import { has, listIn, mapItems } from '../../objects/access.ts'
import type { ServiceAccount } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { age, name } from '../cells.ts'
import { defineKind } from '../kind.ts'

const mountableAnnotation = 'kubernetes.io/enforce-mountable-secrets'

function warnings(account: JsonOf<ServiceAccount>, old: JsonOf<ServiceAccount> | undefined): readonly string[] {
  const isNew = has(account, 'metadata', 'annotations', mountableAnnotation) && !has(old, 'metadata', 'annotations', mountableAnnotation)
  return isNew ? [`metadata.annotations[${mountableAnnotation}]: deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets`] : []
}

export const serviceAccounts = defineKind({
  key: '/v1/serviceaccounts',
  definition: 'io.k8s.api.core.v1.ServiceAccount',
  // A Secret is named, and is in the account's own namespace.
  prepare: (account) => mapItems(account, 'secrets', (secret) => (has(secret, 'name') ? { name: secret.name } : {})),
  warnings,
  cells: (object, nowMs) => [name(object), listIn(object, 'secrets').length, age(object, nowMs)],
})
