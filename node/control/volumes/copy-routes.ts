// The routes by which a command reads a volume copy. They go through this node's own kubelet, which reaches every
// holder, so the volume's node may be down.
import { type KubeletConnections, requestTo } from '../../apiserver/kubelets/kubelet-connection.ts'
import type { Client } from '../../client/client.ts'
import { secrets } from '../../client/resource-types.ts'
import { copiesNamespace, keyField, keyOfRepository, keySecretName } from '../../copies/api.ts'
import { otherPeerFailed } from '../../kubelet/remote/errors.ts'
import type { ControlRoutes } from '../control-server.ts'
import { handling } from '../handlers.ts'

export interface CopyParts {
  /** This node. */
  readonly name: string
  readonly client: Client
  readonly access: Pick<KubeletConnections, 'endpoint'>
}

/** Routes of `shoal volume files` and `extract`. */
export function copyRoutes({ name, client, access }: CopyParts): ControlRoutes {
  return handling({
    copyPassword: async ({ query }) => {
      const key = keySecretName(keyOfRepository(query.repository))
      const { data } = await client.resource(secrets).get(key, copiesNamespace)
      return { password: atob(data?.[keyField] ?? '') }
    },
    readCopy: async ({ query: { holder, path, start, end } }) => {
      const endpoint = access.endpoint(name)
      if (endpoint === undefined) throw otherPeerFailed.make({ peer: name, reason: 'its address is not known' })
      const { readRelayed } = await import('../../backup/restic/relayed-files.ts')
      const { signal } = new AbortController()
      const address = () => ({ options: requestTo(endpoint), gone: signal })
      const range = start === undefined || end === undefined ? undefined : { start, end }
      return readRelayed({ holder, address, signal }, path, range)
    },
  })
}
