// Keeps a project's users from removing or widening the `allow` that an administrator has fixed. It judges each object
// by the Namespace's annotation, not by the object that it replaces, so deleting and creating gains nothing.
import { shellWord } from '../../../base/findings/shell-word.ts'
import { isAdministrator } from '../../../identity/rbac.ts'
import { stringIn } from '../../../objects/access.ts'
import type { JsonObject } from '../../../objects/json.ts'
import {
  allowPrefix,
  entrancesOf,
  excessOf,
  isAllowLine,
  lineOf,
  linesIn,
  parseEntrance,
} from '../../../objects/team/fixed-allow.ts'
import { fixedAllowAnnotation } from '../../../objects/team/grants.ts'
import type { GrantedResource } from '../../../objects/team/needs.ts'
import { badRequest, forbidden } from '../../status.ts'
import type { AdmissionRequest, AdmissionWorld } from '../types.ts'

const linesOf = (namespace: JsonObject | undefined): readonly string[] =>
  linesIn(stringIn(namespace, 'metadata', 'annotations', fixedAllowAnnotation))

/** Throws a Status if the object of a confined project admits clients whom the fixed `allow` does not. */
export function checkFixedAllow(request: AdmissionRequest, kind: GrantedResource, world: AdmissionWorld): void {
  const { definition, namespace, name, object, old, user } = request
  const fixed = linesOf(world.find('', 'namespaces', '', namespace)).map(parseEntrance)
  // Controllers create Pods for whoever wrote their ReplicaSet.
  if (fixed.length === 0 || (kind.resource !== 'pods' && isAdministrator(user, world.rbac))) return
  const excess = excessOf(entrancesOf(kind, object), fixed, old === undefined ? [] : entrancesOf(kind, old))
  const [first] = excess
  if (first === undefined) return
  const { entrance, limit } = first
  const wanted = new Set(excess.map((one) => shellWord(allowPrefix + lineOf(one.entrance))))
  throw forbidden(
    definition,
    name,
    `an administrator has limited ${limit.name} of the project ${namespace} to ${limit.clients.join(', ')}, so ` +
      `${entrance.name} cannot be open to ${entrance.clients.join(', ')}. Keep x-shoal.allow within that limit, or ` +
      `have an administrator run: shoal grant ${namespace} ${[...wanted].join(' ')}`,
  )
}

/** Throws a Status if a write of a Namespace adds a misspelled line. */
export function checkAllowSetting({ object, old }: AdmissionRequest): void {
  const wrong = linesOf(object).find((line) => !isAllowLine(line) && !linesOf(old).includes(line))
  if (wrong !== undefined)
    throw badRequest(`${fixedAllowAnnotation}: ${JSON.stringify(wrong)} is not PORT=CLIENTS or HOST/PATH=CLIENTS`)
}
