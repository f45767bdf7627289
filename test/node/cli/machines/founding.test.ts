// What `shoal up` decides once: the overlay by what the machine can do, and that a later `up` changes nothing of it.
import { deepEqual, equal, throws } from 'node:assert/strict'
import { madeOtherwise, needsRoot, programMissing } from '../../../../node/cli/errors.ts'
import { checkSameFounding, chooseHomes, chooseOverlay } from '../../../../node/cli/machines/founding.ts'

const able = { rootless: false, missing: undefined }
const user = { rootless: true, missing: undefined }
const bare = { rootless: false, missing: { program: 'wg', package: 'wireguard-tools' } }

describe('cli / machines / founding', () => {
  it('takes wireguard where it can', () => {
    deepEqual(
      [able, user, bare].map((abilities) => chooseOverlay(undefined, false, abilities)),
      ['wireguard', 'vxlan', 'vxlan'],
    )
    equal(chooseOverlay('vxlan', true, able), 'vxlan')
  })

  it('refuses a tunnel that is asked for or needed, and cannot be', () => {
    throws(() => chooseOverlay('wireguard', false, user), needsRoot.is)
    throws(() => chooseOverlay('wireguard', false, bare), programMissing.is)
    throws(() => chooseOverlay(undefined, true, bare), programMissing.is)
  })

  it('takes what a cluster has, said or not, and nothing else', () => {
    const made = { overlay: 'wireguard', podRange: '10.8.0.0/16' } as const
    checkSameFounding(made, {})
    checkSameFounding(made, { ...made, nodePorts: '30000-32767' })
    throws(() => checkSameFounding(made, { podRange: '10.9.0.0/16' }), /was created with --pod-range 10\.8\.0\.0\/16/)
    throws(
      () => checkSameFounding(made, { serviceRange: '10.9.0.0/16' }),
      /was created with --service-range 10\.96\.0\.0\/16/,
    )
  })

  it('a cluster of an earlier version has vxlan and its ranges', () => {
    checkSameFounding(undefined, { overlay: 'vxlan', podRange: '10.244.0.0/16' })
    throws(() => checkSameFounding(undefined, { overlay: 'wireguard' }), madeOtherwise.is)
    throws(() => checkSameFounding(undefined, { tunnelRange: '10.248.0.0/20' }), /without --tunnel-range/)
  })

  it('homes stay as they were made', () => {
    const homes = ['public', 'cone'] as const
    deepEqual(chooseHomes(undefined, true), ['public', 'restricted', 'restricted'])
    for (const asked of [undefined, true, homes] as const) deepEqual(chooseHomes({ homes }, asked), homes)
    equal(chooseHomes({}, undefined), undefined)
    throws(() => chooseHomes({}, true), /created without --homes/)
    throws(() => chooseHomes({ homes }, ['public']), /created with --homes public,cone/)
  })
})
