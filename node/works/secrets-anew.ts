// After a rotation of the keys all Secrets are encrypted under the new data key, on whichever peer runs the
// controllers. A controller from the composition root, because what lies in the state is the peers' matter, not the
// API's.
import type { ControllerFactory } from '../controllers/controller.ts'
import type { ObjectReference } from '../objects/generated/core-v1.ts'
import type { Peer } from '../peer/peer.ts'
import type { StateReader } from '../store/types.ts'
import { encryptAnew } from '../peer/keys/secrets-at-rest.ts'

const lookMs = 5_000
const onlyKey = 'secrets'

/** Makes the controller, which has one key: all Secrets together. */
export function secretsAnew(store: StateReader, peer: Pick<Peer, 'rotation' | 'keys' | 'agreed'>): ControllerFactory {
  return ({ events }) => ({
    name: 'secrets-anew',
    watch: (sink) => {
      sink.add(onlyKey)
      return () => undefined
    },
    reconcile: async () => {
      const { rotation, keys, agreed } = peer
      const record = rotation.record()
      if (record?.begunMs === undefined || record.secretsMs !== undefined) return { againAfterMs: lookMs }
      const isDone = await encryptAnew(
        store,
        agreed,
        () => keys.dataKey(),
        () => keys.dataKeys()?.earlier,
        (damaged) => {
          for (const key of damaged)
            events('secrets-anew').event(
              secretAt(key),
              'Warning',
              'Unreadable',
              'Its bytes are damaged: no key of the cluster opens it. Write it anew.',
            )
        },
      )
      if (isDone) await rotation.secretsDone()
      // Others get their turn between two portions.
      return { againAfterMs: isDone ? lookMs : 1 }
    },
  })
}

/** What the key of a Secret in the state stands for: `/registry/core/secrets/<namespace>/<name>`. */
function secretAt(key: string): ObjectReference {
  const [namespace = '', name = ''] = key.split('/').slice(-2).map(decodeURIComponent)
  return { apiVersion: 'v1', kind: 'Secret', namespace, name }
}
