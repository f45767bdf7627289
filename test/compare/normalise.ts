// Makes equal what differs between any two runs of one server: ids, versions, times, generated names and allocated
// numbers. Nothing else is touched here; differences between the servers belong in known-differences.ts. Pure.
import type { Json } from '../../node/objects/json.ts'

const suffix = '[bcdfghjklmnpqrstvwxz2456789]{5}'

const replacements: readonly (readonly [RegExp, string])[] = [
  [/[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}/g, '<uid>'],
  // The times that the shapes name lie before 2025.
  [/20(?:2[5-9]|[3-9]\d)-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g, '<time>'],
  [/"resourceVersion":"\d+"/g, '"resourceVersion":"<version>"'],
  [new RegExp(`kube-api-access-${suffix}`, 'g'), 'kube-api-access-<suffix>'],
  [new RegExp(`generated-${suffix}\\b`, 'g'), 'generated-<suffix>'],
  [/\b10\.96\.\d+\.\d+\b(?!\/)/g, '<cluster-ip>'],
  [/\bfd00:10:96::[0-9a-f]*(?![0-9a-f/])/g, '<cluster-ipv6>'],
  [/"(nodePort|healthCheckNodePort)":3[0-2]\d{3}\b/g, '"$1":"<node-port>"'],
  [/\b0xc[0-9a-f]{9}\b/g, '<address>'],
  [/ResourceVersion in record \(\d+\)/g, 'ResourceVersion in record (<version>)'],
  [/"token":"eyJ[^"]+"/g, '"token":"<token>"'],
  [/JTI=[^"]+/g, 'JTI=<uid>'],
  [/X509SHA256=[0-9a-f]+/g, 'X509SHA256=<hash>'],
]

/** The value with a placeholder for all that is drawn by chance or read from a clock. */
export function normalise<T extends Json>(value: T): T {
  const text = replacements.reduce(
    (before, [pattern, placeholder]) => before.replaceAll(pattern, placeholder),
    JSON.stringify(value),
  )
  return JSON.parse(text)
}
