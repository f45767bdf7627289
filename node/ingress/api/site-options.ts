// Refuses invalid annotations for the options of a site, such as compression, and warns of misplaced ones.
import { siteOptions } from '../model/ingress/site-options.ts'
import { objectIn, stringIn } from '../../objects/access.ts'
import { invalid } from '../../apiserver/status.ts'
import type { AdmissionPlugin } from '../../apiserver/admission/types.ts'

const groups = ['networking.k8s.io', 'gateway.networking.k8s.io']
const supported = ['ingresses', 'ingressclasses', 'httproutes', 'grpcroutes', 'gateways', 'gatewayclasses']

/** Checks only the values that a request changes. */
export const siteOptionChecks: AdmissionPlugin = {
  name: 'SiteOptions',
  handles: ({ operation, definition, subresource }) =>
    (operation === 'create' || operation === 'update') && subresource === '' && groups.includes(definition.group),
  admit: ({ definition, name, object, old = {}, warn }) => {
    const annotations = objectIn(object, 'metadata', 'annotations')
    for (const option of Object.values(siteOptions)) {
      const text = annotations[option.annotation]
      if (typeof text !== 'string' || text === stringIn(old, 'metadata', 'annotations', option.annotation)) continue
      const field = `metadata.annotations[${option.annotation}]`
      if (option.read(text.trim()) === undefined) {
        const detail = `Invalid value: ${JSON.stringify(text.slice(0, 100))}: must be ${option.expected}`
        throw invalid(definition, name, [{ type: 'FieldValueInvalid', field, detail }])
      }
      if (!supported.includes(definition.resource)) warn(`${field} has no effect here, only on ${supported.join(', ')}`)
    }
    return object
  },
}
