// Refuses an IngressClass whose annotations for trusted proxies are invalid or misplaced.
import type { AdmissionPlugin } from '../../apiserver/admission/types.ts'
import { invalid } from '../../apiserver/status.ts'
import { has, objectIn, stringIn } from '../../objects/access.ts'
import { FieldErrors } from '../../resources/field-errors.ts'
import { proxyMistakes } from '../model/ingress/trusted-proxies.ts'

/** See the head of this file. */
export const trustedProxyChecks: AdmissionPlugin = {
  name: 'TrustedProxies',
  handles: ({ operation, definition }) =>
    operation !== 'delete' && definition.group === 'networking.k8s.io' && definition.resource === 'ingressclasses',
  admit: ({ definition, object }) => {
    const name = stringIn(object, 'metadata', 'name')
    const annotations = objectIn(object, 'metadata', 'annotations')
    const stated = (key: string): string | undefined => (has(annotations, key) ? stringIn(annotations, key) : undefined)
    const errors = new FieldErrors()
    for (const [key, why] of proxyMistakes(name, stated))
      errors.invalid(`metadata.annotations[${key}]`, stated(key) ?? '', why)
    if (errors.count() > 0) throw invalid(definition, name, errors.list())
    return object
  },
}
