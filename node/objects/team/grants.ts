// The grants of a confined project: what it may use beyond its namespace. A grant is a word such as `host-network`, or
// a pair such as `port=8080`. They are stored on the Namespace, which the project's users cannot write. Pure.
import type { Namespace } from '../generated/core-v1.ts'

/** On a Namespace: it is confined. The value has one grant on each line. */
export const grantsAnnotation = 'shoal.dev/grants'

/** On a confined Namespace: who may connect to its ports and hosts. See fixed-allow.ts. */
export const fixedAllowAnnotation = 'shoal.dev/allow'

/** The ClusterRole of a project's users. A RoleBinding to it also confines its namespace. */
export const projectRole = 'shoal:project'

/** The suffix of a folder that may only be read. */
export const readOnlySuffix = ':ro'

const grantForms: readonly RegExp[] = [
  /^(privileged|unconfined|host-(network|pid|ipc)|node-ports|load-balancer|anti-affinity)$/,
  /^folder=(\/|(\/(?!\.\.?(\/|:|$))[^/:\p{C}]+)+)(:ro)?$/u,
  /^port=([\da-fA-F.:]+:)?[1-9]\d{0,4}(\/(udp|sctp))?$/,
  /^capability=[A-Z_]+$/,
  /^(device|nfs|volume|volume-type|network|address|host|auth-url|external-name|service-account|sysctl)=\P{C}+$/u,
  /^(storage|priority|runtime|ingress)-class=[\w.-]*$/,
]

/** Whether the text is a grant, in its one spelling. */
export const isGrant = (text: string): boolean => grantForms.some((form) => form.test(text))

/** Reads the annotation's value. */
export const parseGrants = (text: string): readonly string[] => text.split('\n').filter((line) => line !== '')

/** Undefined if the namespace has no list of grants. */
export function grantsOf({ metadata }: Namespace): readonly string[] | undefined {
  const text = metadata.annotations?.[grantsAnnotation]
  return text === undefined ? undefined : parseGrants(text)
}

/** Every project may read the time zone. */
const freeGrants = ['folder=/etc/localtime:ro', 'folder=/etc/timezone:ro']

/**
 * The needs that the grants do not cover, sorted. A folder does not cover those within it: the project could replace
 * one of them with a link to anywhere.
 */
export function missingGrants(needs: readonly string[], grants: readonly string[]): readonly string[] {
  const writable = grants.filter((grant) => grant.startsWith('folder=') && !grant.endsWith(readOnlySuffix))
  const covered = new Set([...freeGrants, ...grants, ...writable.map((grant) => grant + readOnlySuffix)])
  const isUnconfined = (need: string): boolean => need.startsWith('sysctl=') && covered.has('unconfined')
  return [...new Set(needs).difference(covered)].filter((need) => !isUnconfined(need)).toSorted()
}
