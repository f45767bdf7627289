// The schema of a BackendTLSPolicy, all fields of the standard channel. See schema.ts.
// Source: Gateway API reference v1, BackendTLSPolicy.
import { parent } from './route-schema.ts'
import {
  choice,
  conditions,
  controllerName,
  distinctSections,
  group,
  hostname,
  kind,
  labelWord,
  list,
  name,
  object,
  preciseHostname,
  rules,
  sameObject,
  section,
  subdomain,
  text,
  words,
} from './schema.ts'

const local = { 'group!': group, 'kind!': kind, 'name!': name } as const

const targets = list(object({ ...local, sectionName: section }), 16, {
  minItems: 1,
  ...distinctSections('target', sameObject),
})

const subjectAltName = object(
  { 'type!': choice('Hostname', 'URI'), hostname, uri: text(253, { pattern: '^[^:/?#]+://' }) },
  rules(
    ["has(self.hostname) == (self.type == 'Hostname')", 'hostname belongs to the type Hostname, which requires it'],
    ["has(self.uri) == (self.type == 'URI')", 'uri belongs to the type URI, which requires it'],
  ),
)

const validation = object(
  {
    'hostname!': preciseHostname,
    caCertificateRefs: list(object(local), 8),
    wellKnownCACertificates: text(253, { pattern: `^(System|${subdomain}/${labelWord})$` }),
    subjectAltNames: list(subjectAltName, 5),
  },
  rules([
    '(has(self.caCertificateRefs) && self.caCertificateRefs.size() > 0) != has(self.wellKnownCACertificates)',
    'state either caCertificateRefs or wellKnownCACertificates',
  ]),
)

export const backendTlsPolicySchema = object({
  'spec!': object({ 'targetRefs!': targets, 'validation!': validation, options: words }),
  status: object({
    'ancestors!': list(
      object({
        'ancestorRef!': parent,
        'controllerName!': controllerName,
        'conditions!': { ...conditions, minItems: 1 },
      }),
      16,
    ),
  }),
})
