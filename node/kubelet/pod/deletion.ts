// The last step of a graceful deletion: the kubelet removes the object of a Pod that has ended.
import type { Client } from '../../client/client.ts'
import { isConflict, isNotFound } from '../../client/errors.ts'
import { pods } from '../../client/resource-types.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { identityOf } from '../view.ts'

/** Deletes this Pod at once, and no other of its name. */
export async function deletePodObject(client: Client, pod: Pod): Promise<void> {
  const { namespace, name, uid } = identityOf(pod)
  try {
    await client.resource(pods).delete(name, namespace, { gracePeriodSeconds: 0, uid })
  } catch (error) {
    // Gone already, or another Pod has the name by now: both are what was wanted.
    if (!isNotFound(error) && !isConflict(error)) throw error
  }
}
