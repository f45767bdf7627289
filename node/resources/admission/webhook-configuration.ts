// Webhooks that are asked about requests, and may change (mutating) or refuse (validating) them. Defaults and columns; webhook-checks.ts
// validates, and admission calls them (apiserver/admission/webhooks). Source: Kubernetes API reference, admissionregistration.k8s.io/v1.
import { mapField, mapItems, objectsIn, withDefaults } from '../../objects/access.ts'
import type { MutatingWebhook, MutatingWebhookConfiguration } from '../../objects/generated/admissionregistration-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { Fields, JsonOf } from '../../objects/typed-json.ts'
import { age, name } from '../cells.ts'
import { defineKind } from '../kind.ts'
import { withLateChecks } from '../late-checks.ts'
import { selectsEverything, unchangeableWarnings, withScope } from './admission-rules.ts'

type Configuration = JsonOf<MutatingWebhookConfiguration>

const defaultsOf = (more: Fields<MutatingWebhook>) => (configuration: Configuration): JsonObject => mapItems(configuration, 'webhooks', (webhook) => withDefaults(
  mapField(mapItems(webhook, 'rules', withScope), 'clientConfig', (client) => mapField(client, 'service', (service) => withDefaults(service, { port: 443 }))),
  { failurePolicy: 'Fail', timeoutSeconds: 10, ...selectsEverything, ...more },
))

const shared = {
  hasGeneration: true,
  cells: (configuration: Configuration, nowMs: number) => [name(configuration), objectsIn(configuration, 'webhooks').length, age(configuration, nowMs)],
}

const loadChecks = async () => ({ validate: (await import('./webhook-checks.ts')).checkWebhooks })

export const mutatingWebhooks = withLateChecks((checks) => defineKind({
  key: 'admissionregistration.k8s.io/v1/mutatingwebhookconfigurations', definition: 'io.k8s.api.admissionregistration.v1.MutatingWebhookConfiguration',
  defaults: defaultsOf({ reinvocationPolicy: 'Never' }), ...shared, ...checks,
  warnings: (configuration) => objectsIn(configuration, 'webhooks')
    .flatMap((webhook, at) => unchangeableWarnings(objectsIn(webhook, 'rules'), `webhooks[${at}].rules`)),
}), loadChecks)

export const validatingWebhooks = withLateChecks((checks) => defineKind({
  key: 'admissionregistration.k8s.io/v1/validatingwebhookconfigurations', definition: 'io.k8s.api.admissionregistration.v1.ValidatingWebhookConfiguration',
  defaults: defaultsOf({}), ...shared, ...checks,
}), loadChecks)
