// Keeps the definitions of snapshots while Shoal has snapshots of its own. A CSI driver's instructions for uninstalling
// often delete these definitions, and with them would go the copies of volumes that the driver never had.
import { stringIn } from '../../../objects/access.ts'
import { ownProvisioner } from '../../../objects/volumes/classes.ts'
import { snapshotGroup } from '../../../objects/volumes/snapshots.ts'
import { originOf } from '../../../resources/custom/built-in.ts'
import type { AdmissionPlugin } from '../types.ts'
import { forbidden } from '../../status.ts'

const contents = 'volumesnapshotcontents'

/** Refuses such a deletion. */
export const snapshotProtection: AdmissionPlugin = {
  name: 'SnapshotProtection',
  handles: ({ operation, definition, name }) =>
    operation === 'delete' && definition.group === 'apiextensions.k8s.io' && name.endsWith(`.${snapshotGroup}`),
  admit: async ({ definition, name, object }, world) => {
    // That one is kept with its objects.
    if (originOf(object) === 'replaced') return object
    await world.fresh()
    const own = [...world.all(snapshotGroup, contents)].some(
      (one) => stringIn(one, 'spec', 'driver') === ownProvisioner,
    )
    if (!own) return object
    const remedy = `Delete those first: \`kubectl get ${contents}\` lists them with the driver ${ownProvisioner}`
    throw forbidden(definition, name, `snapshots of local-path volumes need it. ${remedy}`)
  },
}
