// Which annotations of an Ingress count as those of people, and are named when they get lost.
import { deepEqual } from 'node:assert/strict'
import { routesAnnotation } from '../../../../node/deploy/convert/labels/types.ts'
import { lostAnnotations } from '../../../../node/deploy/rollout/annotations.ts'
import { manager } from '../../../../node/deploy/rollout/kinds.ts'

const redirect = 'nginx.ingress.kubernetes.io/permanent-redirect'
const guard = 'nginx.ingress.kubernetes.io/auth-type'

const entryOf = (name: string, keys: readonly string[]) => ({
  manager: name,
  fieldsV1: { 'f:metadata': { 'f:annotations': Object.fromEntries(keys.map((key) => [`f:${key}`, {}])) } },
})

/** The annotations that the warning names, if Shoal has applied some and kubectl has set the others. */
function named(applied: readonly string[], byHand: readonly string[]): readonly string[] {
  const annotations = Object.fromEntries([...applied, ...byHand].map((key) => [key, 'x']))
  const managedFields = [entryOf('kubectl-annotate', byHand), entryOf(manager, applied)]
  const metadata = { name: 'web', annotations, managedFields }
  const [warning] = lostAnnotations([{ apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata }])
  return warning?.split('returns: ')[1]?.split(', ') ?? []
}

describe('deploy / rollout / annotations', () => {
  it('leaves out those that labels or redirect_www have generated', () => {
    deepEqual(named([routesAnnotation, guard], []), [])
    deepEqual(named([redirect], []), [])
  })

  it('names those that were set by hand, also beside generated ones', () => {
    deepEqual(named([routesAnnotation], [guard]), [guard])
    deepEqual(named([], [redirect]), [redirect])
  })

  it('names other applied ones, if the Ingress does not come from labels', () => {
    deepEqual(named([guard], []), [guard])
  })
})
