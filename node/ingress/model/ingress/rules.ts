// The paths of an Ingress as they are matched and claimed. Pure.
// Sources: Kubernetes documentation, "Ingress", path types; ingress-nginx documentation, "Ingress Path Matching".
import type { Ingress, IngressBackend } from '../../../objects/generated/networking-v1.ts'
import { normalPath, prefixOfPattern } from './paths.ts'
import type { IngressSettings } from './settings.ts'

/** A path of a rule. */
export interface IngressPath {
  /** In lower case; empty for every host. */
  readonly host: string
  /** As the rule has it. */
  readonly written: string
  /** In normal form; of a pattern, the elements with which it begins. */
  readonly path: string
  readonly match: 'exact' | 'prefix'
  /** What is written is a regular expression for the beginning of paths. */
  readonly isPattern: boolean
  /** A prefix that may end within an element: `/admin` is for `/admin.php` too. */
  readonly isText?: boolean
  readonly backend: IngressBackend
}

/** The hosts of the rules of an Ingress, each once. */
export const hostsOf = (ingress: Ingress): readonly string[] => [
  ...new Set((ingress.spec?.rules ?? []).map(({ host = '' }) => host.toLowerCase())),
]

/** The paths of all rules of an Ingress. A rewrite makes patterns of them, unless it would change nothing. */
export function pathsOf(
  ingress: Ingress,
  { usesPatterns, hasTextPrefixes, request }: IngressSettings,
): readonly IngressPath[] {
  return (ingress.spec?.rules ?? []).flatMap(({ host = '', http }) =>
    (http?.paths ?? []).map(({ path, pathType, backend }): IngressPath => {
      const written = path === undefined || path === '' ? '/' : path
      const isPattern = usesPatterns === true || (request.rewrite !== undefined && request.rewrite !== written)
      const isLiteral = !isPattern || !/[\\+*?()|[\]{}^$]/.test(written)
      return {
        host: host.toLowerCase(),
        written,
        isPattern,
        backend,
        path: isLiteral ? normalPath(written) : prefixOfPattern(written),
        match: pathType === 'Exact' && isLiteral ? 'exact' : 'prefix',
        isText: hasTextPrefixes === true && pathType === 'ImplementationSpecific',
      }
    }),
  )
}
