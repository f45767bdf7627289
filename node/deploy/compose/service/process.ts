// Reads what a service's container runs: its command, variables and labels, its healthcheck and its hooks.
import { compareTexts } from '../../../../protocol/base/text-order.ts'
import { healthcheckDefaults, type ImageFacts } from '../dockerfile.ts'
import type { Field } from '../field.ts'
import type { Healthcheck, HealthcheckTimes, Service, Variable } from '../types.ts'
import { splitWords } from '../values.ts'
import type { Reading } from './reading.ts'
import { uniqueFields } from './storage.ts'

/** A command, written as a list or as one string. */
export function readCommand(field: Field, { findings }: Reading): readonly string[] | undefined {
  if (!field.isSet) return undefined
  if (field.tree?.kind === 'list') return field.items().map((item) => item.rawText() ?? '')
  const split = splitWords(field.rawText() ?? '')
  if (split === undefined) throw field.mistake('has a quote that is not closed, or a parenthesis outside quotes')
  if (split.endedBy !== undefined) {
    findings.warn(
      field.origin,
      `ends before "${split.endedBy}", as in Docker Compose, since no shell runs it; write sh -c '...'`,
    )
  }
  return split.words
}

/** The variables of `env_file`, and over them those of `environment`. */
export function readEnvironment(service: Field, { loader }: Reading): readonly Variable[] {
  const own = new Map<string, Variable | undefined>()
  for (const [name, field] of service.get('environment').entries()) {
    const value = field.rawText() ?? field.place.scope.variables.get(name)
    const isFromOutside = field.tree?.kind !== 'scalar' || field.tree.hasVariables === true
    own.set(name, value === undefined ? undefined : { name, value, isFromOutside })
  }
  const fromFiles = new Map<string, Variable>()
  for (const item of uniqueFields(service, 'env_file')) {
    const path = item.get('path').path()
    if (path === undefined) throw item.mistake('needs a path')
    const lookUp = (name: string): string | undefined =>
      item.place.scope.variables.get(name) ?? (own.get(name) ?? fromFiles.get(name))?.value
    const variables = loader.envFile(path, lookUp, item.get('format').oneOf('raw') === 'raw')
    const isRequired = item.get('required').flag() ?? true
    if (variables === undefined && isRequired) throw item.mistake(`there is no file ${loader.shown(path)}`)
    for (const [name, value] of variables ?? []) fromFiles.set(name, { name, value, isFromOutside: true })
  }
  const all = [...new Map([...fromFiles, ...own]).values()]
  return all.filter((variable) => variable !== undefined).sort((a, b) => compareTexts(a.name, b.name))
}

/** The labels of `label_file`, and over them those of `labels`. */
export function readLabels(service: Field, { loader }: Reading): Service['labels'] {
  const fromFiles = service
    .get('label_file')
    .items()
    .flatMap((item) => {
      const labels = loader.envFile(item.path() ?? '', () => undefined)
      if (labels === undefined) throw item.mistake(`there is no file ${item.text()}`)
      return [...labels]
    })
  return { ...Object.fromEntries(fromFiles), ...service.get('labels').record() }
}

/** The command of a healthcheck; `none` if it is switched off, undefined if that of the image holds. */
function testOf(field: Field): readonly string[] | 'none' | undefined {
  if (field.tree?.kind === 'scalar') return ['/bin/sh', '-c', field.requiredText()]
  const [form, ...words] = field.items().map((item) => item.rawText() ?? '')
  if (form === undefined) return undefined
  if (form === 'NONE') return 'none'
  if (words.length === 0 || (form !== 'CMD' && form !== 'CMD-SHELL'))
    throw field.mistake('must be NONE, or CMD or CMD-SHELL with a command after it')
  return form === 'CMD' ? words : ['/bin/sh', '-c', ...words]
}

/** A healthcheck with the file's settings, else the image's, else Docker's defaults. Zero counts as not set. */
export function layeredHealthcheck(
  command: readonly string[],
  own: HealthcheckTimes = {},
  image: HealthcheckTimes = {},
): Healthcheck {
  return {
    command,
    intervalSeconds: own.intervalSeconds || image.intervalSeconds || healthcheckDefaults.intervalSeconds,
    timeoutSeconds: own.timeoutSeconds || image.timeoutSeconds || healthcheckDefaults.timeoutSeconds,
    retries: own.retries || image.retries || healthcheckDefaults.retries,
    startPeriodSeconds: own.startPeriodSeconds || image.startPeriodSeconds || healthcheckDefaults.startPeriodSeconds,
    startIntervalSeconds: own.startIntervalSeconds || image.startIntervalSeconds,
  }
}

/** The healthcheck of the file, laid over that of the Dockerfile. */
export function readHealthcheck(
  field: Field,
  facts: ImageFacts,
): Pick<Service, 'healthcheck' | 'healthcheckTimes' | 'isUnchecked'> {
  const times = {
    intervalSeconds: field.get('interval').seconds(),
    timeoutSeconds: field.get('timeout').seconds(),
    retries: field.get('retries').count(),
    startPeriodSeconds: field.get('start_period').seconds(),
    startIntervalSeconds: field.get('start_interval').seconds(),
  }
  const command = testOf(field.get('test')) ?? facts.healthcheck?.command
  if (field.get('disable').flag() === true || command === 'none') return { healthcheck: undefined, isUnchecked: true }
  if (command === undefined)
    return { healthcheck: undefined, healthcheckTimes: field.isSet ? times : undefined, isUnchecked: false }
  return { healthcheck: layeredHealthcheck(command, times, facts.healthcheck), isUnchecked: false }
}

/** The command of `post_start` or `pre_stop`. */
export function readHook(field: Field, reading: Reading): readonly string[] | undefined {
  const [first, second] = field.items()
  if (second !== undefined)
    reading.findings.refuse(second.origin, "Kubernetes runs one command here; join them with sh -c '...'")
  return first === undefined ? undefined : readCommand(first.get('command'), reading)
}
