// The node authorizer's rule for the Secrets that hold the keys of copies.
import type { NodeView, SecretRequest } from '../../apiserver/access/node-authorizing.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { assignmentOf, copiesNamespace, isToBeFilled, keyOfRepository, keyOfSecret, sourcesOf } from '../api.ts'

/** Whether the Secret opens the copies of one of the node's volumes. A node that only holds copies never gets it. */
export function isKeyOfOwnVolume({ node, namespace, name }: SecretRequest, view: NodeView): boolean {
  const key = keyOfSecret(name)
  if (namespace !== copiesNamespace || key === undefined) return false
  return [...view.volumes()]
    .map((volume) => JSON.stringify(volume))
    .filter((text) => text.includes(key))
    .some((text) => {
      const volume: PersistentVolume = JSON.parse(text)
      const sources = isToBeFilled(volume) ? sourcesOf(volume) : []
      return (
        homeOf(volume) === node &&
        (assignmentOf(volume)?.key === key || sources.some(({ repository }) => keyOfRepository(repository) === key))
      )
    })
}
