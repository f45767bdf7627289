// While the cluster speaks Kubernetes 1.32, refuses values in old fields of a Pod that only later releases allow. An
// older peer would refuse the Pods of such a template, and an older kubelet would pass over a container's restart
// policy.
import { speaks } from '../../../base/releases.ts'
import { has, numberIn, objectIn, stringsIn } from '../../../objects/access.ts'
import { dnsSubdomain } from '../../../objects/names.ts'
import { FieldErrors } from '../../../resources/field-errors.ts'
import { everyContainer } from '../../../resources/pod/every-container.ts'
import { invalid } from '../../status.ts'
import { podPathOf } from './templates.ts'
import type { PodSpec } from '../../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../../objects/typed-json.ts'
import type { AdmissionPlugin } from '../types.ts'

function validateSpoken(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string): void {
  const refuse = (field: string, what: string): void =>
    errors.forbidden(
      field,
      `${what} needs Kubernetes 1.36, which the cluster speaks once all its machines are upgraded`,
    )
  for (const { container, path: own } of everyContainer(spec, path)) {
    const isSidecar = own.startsWith(`${path}.initContainers`) && container.restartPolicy === 'Always'
    if (has(container, 'restartPolicy') && !isSidecar)
      refuse(`${own}.restartPolicy`, "a container's own restart policy")
    for (const hook of ['postStart', 'preStop'] as const) {
      if (numberIn(container, 'lifecycle', hook, 'sleep', 'seconds') === 0)
        refuse(`${own}.lifecycle.${hook}.sleep`, 'a sleep of 0 seconds')
    }
  }
  for (const [at, search] of stringsIn(spec, 'dnsConfig', 'searches').entries()) {
    const isRelaxed =
      search === '.' ||
      (search.includes('_') && dnsSubdomain(search.replaceAll('_', 'x').replace(/\.$/, '')).length === 0)
    if (isRelaxed) refuse(`${path}.dnsConfig.searches[${at}]`, 'a search domain with an underscore, or the root,')
  }
}

export const laterValues: AdmissionPlugin = {
  name: 'LaterPodValues',
  handles: ({ operation, definition, subresource }) =>
    operation !== 'delete' && subresource === '' && podPathOf(definition) !== undefined,
  admit: ({ definition, name, object }, world) => {
    if (speaks({ release: world.release() }, '1.36')) return object
    const path = [...(podPathOf(definition) ?? []), 'spec']
    const errors = new FieldErrors()
    validateSpoken(errors, objectIn(object, ...path), path.join('.'))
    if (errors.count() > 0) throw invalid(definition, name, errors.list())
    return object
  },
}
