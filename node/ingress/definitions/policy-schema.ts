// The schema of a BackendTLSPolicy, all fields of the standard channel. See schema.ts.
// Source: Gateway API reference v1, BackendTLSPolicy.
import { parent } from './route-schema.ts'
import {
  choice,
  conditions,
  controllerName,
  group,
  hostname,
  kind,
  list,
  name,
  object,
  preciseHostname,
  rules,
  section,
  text,
  words,
} from './schema.ts'

const local = { 'group!': group, 'kind!': kind, 'name!': name } as const

const sameTarget = 'a.group == b.group && a.kind == b.kind && a.name == b.name'
const targets = list(object({ ...local, sectionName: section }), 16, {
  minItems: 1,
  ...rules([
    `self.all(a, self.exists_one(b, ${sameTarget} && (!has(a.sectionName) || !has(b.sectionName) || a.sectionName == b.sectionName)))`,
    'a target that is named twice needs another sectionName each time',
  ]),
})

const subjectAltName = object(
  { 'type!': choice('Hostname', 'URI'), hostname, uri: text(253, { pattern: '^[^:/?#]+://' }) },
  rules(
    ["has(self.hostname) == (self.type == 'Hostname')", 'hostname belongs to the type Hostname'],
    ["has(self.uri) == (self.type == 'URI')", 'uri belongs to the type URI'],
  ),
)

const validation = object(
  {
    'hostname!': preciseHostname,
    caCertificateRefs: list(object(local), 8),
    wellKnownCACertificates: text(253),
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
      object({ 'ancestorRef!': parent, 'controllerName!': controllerName, 'conditions!': conditions }),
      16,
    ),
  }),
})
