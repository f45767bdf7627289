// Says of each flow schema whether the priority level that it names is there, and adds the defaults (defaults.ts).
// Source: API reference, FlowSchema v1; messages are the reference's.
import { timestamp } from '../../base/clock.ts'
import { ifAlreadyExists } from '../../client/errors.ts'
import { together } from '../../client/informer.ts'
import { flowSchemas as schemaType, priorityLevelConfigurations as levelType } from '../../client/resource-types.ts'
import { type Controller, type ControllerDeps, settled } from '../controller.ts'
import { catchAllSchema, exemptLevel } from './defaults.ts'

/** No schema has a slash in its name. */
const defaultsKey = '/defaults'
const fieldManager = 'api-priority-and-fairness-config-consumer-v1'

/** The controller of flow schemas. Keys are their names. */
export function flowSchemaController({ client, informers, clock }: ControllerDeps): Controller {
  const schemas = informers.of(schemaType)
  const levels = informers.of(levelType)

  const addDefaults = async (): Promise<void> => {
    const names = schemas.cache.list().map(({ metadata }) => metadata.name)
    if (names.every((name) => name === catchAllSchema.metadata.name)) return
    if (levels.cache.get(exemptLevel.metadata.name) === undefined) {
      await client.resource(levelType).create(exemptLevel).catch(ifAlreadyExists(undefined))
    }
    if (!names.includes(catchAllSchema.metadata.name)) {
      await client.resource(schemaType).create(catchAllSchema).catch(ifAlreadyExists(undefined))
    }
  }

  return {
    name: 'flow-schema',
    watch: (sink) => together(
      schemas.onChange(() => sink.add(defaultsKey)),
      levels.onChange(() => sink.add(defaultsKey)),
      schemas.onChange(({ object }) => sink.add(object.metadata.name ?? '')),
      levels.onChange(({ object }) => {
        for (const { metadata, spec } of schemas.cache.list()) if (spec?.priorityLevelConfiguration.name === object.metadata.name) sink.add(metadata.name ?? '')
      }),
    ),
    reconcile: async (key) => {
      if (key === defaultsKey) return addDefaults().then(() => settled)
      const schema = schemas.cache.get(key)
      if (schema === undefined) return settled
      const level = schema.spec?.priorityLevelConfiguration.name ?? ''
      const isThere = levels.cache.get(level) !== undefined
      const status = isThere ? 'False' : 'True'
      if (schema.status?.conditions?.some((one) => one.type === 'Dangling' && one.status === status) === true) return settled
      const message = `This FlowSchema references the PriorityLevelConfiguration object named ${JSON.stringify(level)} ${isThere ? 'and it exists' : 'but there is no such object'}`
      const condition = { type: 'Dangling', status, reason: isThere ? 'Found' : 'NotFound', message, lastTransitionTime: timestamp(clock.wallMs()) }
      const metadata = { name: key, uid: schema.metadata.uid ?? '' }
      schemas.assume(await client.resource(schemaType).applyStatus({ metadata, status: { conditions: [condition] } }, fieldManager))
      return settled
    },
  }
}
