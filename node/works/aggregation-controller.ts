// Says which API services are available, and tells their servers how they recognise this cluster's API servers and users. A controller from
// the composition root, because it asks through the API server what the others answer.
// Source: Kubernetes documentation, "Configure the Aggregation Layer"; messages are those of the reference.
import { timestamp } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import { isNotFound } from '../client/errors.ts'
import { together } from '../client/informer.ts'
import { apiServices, configMaps, services } from '../client/resource-types.ts'
import type { ControllerFactory } from '../controllers/controller.ts'
import { settled } from '../controllers/controller.ts'
import { createUnlessThere } from '../controllers/namespace-content.ts'
import { patchStatus } from '../controllers/writing.ts'
import { frontProxy } from '../identity/users.ts'
import type { APIService } from '../objects/generated/apiregistration-v1.ts'
import { sameJson } from '../objects/pods/fnv.ts'

const place = { namespace: 'kube-system', name: 'extension-apiserver-authentication' }
const mapKey = `${place.namespace}/${place.name}`
/** How often a server is asked: one that is awaited sooner than one that answers. */
const lookAgainMs = { available: 30_000, away: 2_000 }

interface Finding {
  readonly status: 'True' | 'False'
  readonly reason: string
  readonly message: string
}

const passed: Finding = { status: 'True', reason: 'Passed', message: 'all checks passed' }
const local: Finding = { status: 'True', reason: 'Local', message: 'Local APIServices are always available' }

/** Makes the controller. Keys are names of API services, and the config map's own. */
export const aggregationController: ControllerFactory = (deps) => {
  const { client, informers, clock } = deps
  const found = informers.of(apiServices)
  const behind = informers.of(services)
  const maps = informers.of(configMaps)

  async function tell(): Promise<void> {
    const data = {
      'client-ca-file': deps.rootCa, 'requestheader-client-ca-file': deps.rootCa, 'requestheader-allowed-names': JSON.stringify([frontProxy]),
      'requestheader-username-headers': '["X-Remote-User"]', 'requestheader-group-headers': '["X-Remote-Group"]', 'requestheader-extra-headers-prefix': '["X-Remote-Extra-"]', 'requestheader-uid-headers': '["X-Remote-Uid"]',
    }
    const known = maps.cache.get(mapKey)
    if (known === undefined) await createUnlessThere(client, maps, { metadata: place, data })
    else if (!sameJson(known.data, data)) maps.assume(await client.resource(configMaps).update({ ...known, data }))
  }

  async function look({ spec }: APIService, signal: AbortSignal): Promise<Finding> {
    if (spec?.service === undefined) return local
    const { namespace = '', name = '' } = spec.service
    if (behind.cache.get(`${namespace}/${name}`) === undefined) return { status: 'False', reason: 'ServiceNotFound', message: `service/${name} in ${JSON.stringify(namespace)} is not present` }
    const path = `/apis/${spec.group ?? ''}/${spec.version ?? ''}`
    try {
      await client.transport.send({ method: 'GET', path }, signal)
      return passed
    } catch (error) {
      signal.throwIfAborted()
      return { status: 'False', reason: 'FailedDiscoveryCheck', message: `failing or missing response from ${path}: ${messageOf(error)}` }
    }
  }

  return {
    name: 'api-aggregation',
    watch: (sink) => {
      sink.add(mapKey)
      return together(
        found.onChange(({ object }) => sink.add(object.metadata.name ?? '')),
        maps.onChange(({ object }) => {
          if (object.metadata.namespace === place.namespace && object.metadata.name === place.name) sink.add(mapKey)
        }),
        behind.onChange(({ object }) => {
          for (const { metadata, spec } of found.cache.list()) if (spec?.service?.name === object.metadata.name && spec?.service?.namespace === object.metadata.namespace) sink.add(metadata.name ?? '')
        }),
      )
    },
    reconcile: async (key, signal) => {
      if (key === mapKey) {
        await tell()
        // The cluster may get another authority.
        return { againAfterMs: lookAgainMs.available }
      }
      const service = found.cache.get(key)
      if (service === undefined) return settled
      const finding = await look(service, signal)
      const before = service.status?.conditions?.find(({ type }) => type === 'Available')
      if (before?.status !== finding.status || before.reason !== finding.reason || before.message !== finding.message) {
        const lastTransitionTime = before?.status === finding.status ? before.lastTransitionTime : timestamp(clock.wallMs())
        try {
          await patchStatus(client, found, service, { conditions: [{ type: 'Available', lastTransitionTime, ...finding }] })
        } catch (error) {
          if (!isNotFound(error)) throw error
          return settled
        }
      }
      return finding === local ? settled : { againAfterMs: finding.status === 'True' ? lookAgainMs.available : lookAgainMs.away }
    },
  }
}
