// The resource bindings: the older way to what pods/binding does, with the Pod's name in the body. Source: API
// reference, core/v1 Binding.
import { required } from '../../../protocol/base/assert.ts'
import { stringIn } from '../../objects/access.ts'
import { completeKind } from '../../resources/kind.ts'
import { readObject } from '../bodies/body.ts'
import { badRequest, methodNotAllowed } from '../status.ts'
import { admitObject } from '../subresources/admitting.ts'
import { bindPod } from '../subresources/binding.ts'
import { placeInNamespace } from '../verbs/creating.ts'
import { readWriteOptions } from '../verbs/write-options.ts'
import type { Unstored } from './types.ts'

const definition = completeKind(
  {
    group: '',
    version: 'v1',
    resource: 'bindings',
    singular: 'binding',
    kind: 'Binding',
    namespaced: true,
    shortNames: [],
    categories: [],
    verbs: ['create'],
    columns: [],
  },
  { definition: 'io.k8s.api.core.v1.Binding', cells: () => [] },
)

/** Binds the Pod that the body names. */
export const bindings: Unstored = {
  definition,
  answer: async ({ rest }, call, { namespace, name: inPath }) => {
    if (namespace === '' || inPath !== '') throw methodNotAllowed()
    const options = readWriteOptions(call, 'CreateOptions')
    const object = placeInNamespace(
      (await readObject(call.body, definition, options.fieldValidation)).object,
      definition,
      namespace,
    )
    const name = stringIn(object, 'metadata', 'name')
    if (name === '') throw badRequest('Name parameter required.')
    await admitObject(
      rest,
      call.user,
      { definition, namespace, name, rest: '' },
      { subresource: '', kind: definition.kind },
      object,
      options.dryRun,
    )
    const pods = required(rest.kinds.stored('', 'pods'), 'the kind Pod')
    return bindPod(rest, call, { definition: pods, namespace, name }, object, options)
  },
}
