// Tolerations that Pods get by themselves: of dead peers as the option says, of those that live but are not ready as in
// Kubernetes.
import { deepEqual } from 'node:assert/strict'
import { defaultTolerations } from '../../../../node/apiserver/admission/default-tolerations.ts'

describe('apiserver / admission / default tolerations', () => {
  const added = async (defaultTolerationSeconds: number, tolerations: readonly object[] = []): Promise<unknown> => {
    const admitted = (await defaultTolerations.admit(
      { object: { spec: { tolerations } } } as never,
      { options: { defaultTolerationSeconds } } as never,
    )) as { spec: { tolerations: readonly { key: string; tolerationSeconds?: number }[] } }
    return admitted.spec.tolerations.map(({ key, tolerationSeconds }) => [
      key.replace('node.kubernetes.io/', ''),
      tolerationSeconds,
    ])
  }
  it('waits for a living peer though it replaces Pods of a dead one at once', async () =>
    deepEqual(await added(0), [
      ['not-ready', 300],
      ['unreachable', 0],
    ]))
  it('waits for both as long as people want to wait', async () =>
    deepEqual(await added(900), [
      ['not-ready', 900],
      ['unreachable', 900],
    ]))
  it('leaves what a Pod says itself', async () => {
    deepEqual(await added(0, [{ key: 'node.kubernetes.io/not-ready', operator: 'Exists', tolerationSeconds: 5 }]), [
      ['not-ready', 5],
      ['unreachable', 0],
    ])
  })
})
