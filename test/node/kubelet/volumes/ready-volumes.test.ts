// Volumes that are set up, and what the reference calls their kinds.
import { deepEqual } from 'node:assert/strict'
import { pluginOf, ReadyVolumes } from '../../../../node/kubelet/volumes/ready-volumes.ts'

describe('kubelet / volumes / ready volumes', () => {
  it('names kinds as the reference does', () => {
    deepEqual(
      [
        { configMap: { name: 'a' } },
        { emptyDir: {} },
        { persistentVolumeClaim: { claimName: 'a' } },
        { projected: {} },
      ].map((source) => pluginOf({ name: 'v', ...source })),
      [
        'kubernetes.io/configmap',
        'kubernetes.io/empty-dir',
        'kubernetes.io/persistent-claim',
        'kubernetes.io/projected',
      ],
    )
  })
  it('knows each volume once, until its Pod lets go', () => {
    const volumes = new ReadyVolumes()
    const at = (path: string) => ({ plugin: 'p', path, claim: undefined })
    volumes.add('1', 'a', at('/old'))
    volumes.add('1', 'a', at('/a'))
    volumes.add('2', 'a', at('/b'))
    deepEqual(volumes.list(), [at('/a'), at('/b')])
    volumes.remove('1')
    deepEqual(volumes.list(), [at('/b')])
  })
})
