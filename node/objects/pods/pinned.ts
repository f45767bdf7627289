// Whether a Pod got its Node from whoever made it, and not from a scheduler. Only the owners of its fields tell the two
// apart. Pure.
import { fieldOf } from '../../base/control.ts'
import type { Pod } from '../generated/core-v1.ts'

/** Whether the Pod was made with `spec.nodeName`. A scheduler writes that field through the subresource `binding`. */
export const namesItsNode = ({ metadata: { managedFields = [] } }: Pod): boolean =>
  managedFields.some(
    ({ subresource = '', fieldsV1 }) =>
      subresource === '' && fieldOf(fieldOf(fieldsV1, 'f:spec'), 'f:nodeName') !== undefined,
  )
