// Checks a claim's request for another volume where it is written. The controller says on the claim why one fails; this
// is for those that it would never see. It also keeps whoever may change a claim from giving it a volume that was not
// made for it.
import { copiesLevel } from '../../../protocol/base/levels.ts'
import { objectIn, stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { replaceOn, replaceVolume, replaceWith } from '../api.ts'
import { noEffect } from '../../resources/no-effect.ts'
import { forbidden } from '../../apiserver/status.ts'
import type { AdmissionPlugin } from '../../apiserver/admission/types.ts'

export const replaceRequests: AdmissionPlugin = {
  name: 'ReplaceRequests',
  handles: ({ operation, definition, subresource }) =>
    operation === 'update' &&
    subresource === '' &&
    definition.group === '' &&
    definition.resource === 'persistentvolumeclaims',
  admit: ({ definition, name, object, old, warn }, world) => {
    const said = (claim: JsonObject | undefined, annotation: string): string =>
      stringIn(objectIn(claim, 'metadata', 'annotations'), annotation)
    const [had, volume] = [stringIn(old, 'spec', 'volumeName'), stringIn(object, 'spec', 'volumeName')]
    if (had !== '' && volume !== had && said(old, replaceVolume) === had) {
      const owner = stringIn(world.find('', 'persistentvolumes', '', volume), 'spec', 'claimRef', 'uid')
      if (owner !== stringIn(old, 'metadata', 'uid'))
        throw forbidden(definition, name, `there is no volume "${volume}" that was made for this claim`)
    }
    const written = [replaceVolume, replaceWith, replaceOn].find(
      (one) => said(object, one) !== '' && said(object, one) !== said(old, one),
    )
    if (written === undefined) return object
    if (world.featureLevel() < copiesLevel)
      throw forbidden(
        definition,
        name,
        'a claim gets another volume only when all nodes run a Shoal that can do that: see `shoal upgrade`',
      )
    const why =
      volume === ''
        ? 'the claim has no volume yet'
        : `${replaceVolume} must name the volume that the claim has, ${volume}`
    if (volume === '' || said(object, replaceVolume) !== volume) warn(noEffect(`metadata.annotations[${written}]`, why))
    return object
  },
}
