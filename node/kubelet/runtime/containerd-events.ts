// Follows containerd's own events. Unlike those of the CRI, which containerd 1.6 lacks and later versions have changed,
// they are the same in all versions. Other runtimes refuse the call.
import { readDefinitions, type RpcClient } from '../rpc.ts'
import type { Runtime } from './types.ts'

interface Envelope {
  readonly topic: string
  readonly event: { readonly value: Uint8Array } | null
}

const exitTopic = '/tasks/exit'
const topics = [exitTopic, '/tasks/start', '/containers/create', '/containers/delete']
const filters = topics.map((topic) => `namespace=="k8s.io",topic=="${topic}"`)

/** The `watch` of the runtime behind this client. */
export function containerdEvents(client: RpcClient): NonNullable<Runtime['watch']> {
  const definitions = readDefinitions(new URL('./containerd-events.proto', import.meta.url))
  const service = definitions.lookupService('containerd.services.events.v1.Events')
  const taskExit = definitions.lookupType('containerd.services.events.v1.TaskExit')
  return (onEvent) =>
    client.follow<Envelope>(service, 'Subscribe', { filters }, ({ topic, event }) => {
      if (topic !== exitTopic || event === null) return onEvent(undefined)
      const { containerId, id } = taskExit.toObject(taskExit.decode(event.value))
      // A process with an id of its own was started in the container, as by a probe.
      if (id === containerId) onEvent(containerId)
    })
}
