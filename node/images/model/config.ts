// Reads the settings of an image that a deployment needs to know. Pure.
// Sources: OCI image format specification, "Image Configuration"; Docker Image Specification, "Healthcheck".
import { numberIn, objectIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { Json, JsonObject } from '../../objects/json.ts'

/** An image's HEALTHCHECK. A missing value stands for Docker's default. */
export type ImageHealthcheck = {
  /** Begins with `CMD`, `CMD-SHELL` or `NONE`. */
  readonly test: readonly string[]
  readonly intervalSeconds?: number | undefined
  readonly timeoutSeconds?: number | undefined
  readonly startPeriodSeconds?: number | undefined
  readonly startIntervalSeconds?: number | undefined
  readonly retries?: number | undefined
}

/** What an image's Dockerfile has set. A text is empty if the image does not set it. */
export type ImageConfig = {
  readonly user: string
  /** Such as `80/tcp`. */
  readonly exposedPorts: readonly string[]
  readonly volumes: readonly string[]
  readonly stopSignal: string
  readonly entrypoint?: readonly string[] | undefined
  readonly command?: readonly string[] | undefined
  readonly healthcheck?: ImageHealthcheck | undefined
  /** The variables in which an official database image has its version and its data folder. Others may be secret. */
  readonly databaseVariables?: Readonly<Record<string, string>> | undefined
}

const databaseVariable = /^(PG_MAJOR|PGDATA|MYSQL_VERSION|MARIADB_VERSION|MONGO_VERSION)=(.{1,200})$/

const nanosecondsPerSecond = 1e9

function healthcheckOf(settings: JsonObject): ImageHealthcheck | undefined {
  const test = stringsIn(settings, 'Test')
  if (test.length === 0) return undefined
  const seconds = (field: string): number | undefined =>
    (numberIn(settings, field) ?? 0) / nanosecondsPerSecond || undefined
  return {
    test,
    intervalSeconds: seconds('Interval'),
    timeoutSeconds: seconds('Timeout'),
    startPeriodSeconds: seconds('StartPeriod'),
    startIntervalSeconds: seconds('StartInterval'),
    retries: numberIn(settings, 'Retries') || undefined,
  }
}

/** Reads an image's configuration document. */
export function imageConfigOf(document: Json): ImageConfig {
  const settings = objectIn(document, 'config')
  const ports = Object.keys(objectIn(settings, 'ExposedPorts'))
  const variables = stringsIn(settings, 'Env').flatMap((entry) => {
    const [, name, value = ''] = databaseVariable.exec(entry) ?? []
    return name === undefined ? [] : [[name, value] as const]
  })
  return {
    user: stringIn(settings, 'User'),
    exposedPorts: ports.map((port) => (port.includes('/') ? port : `${port}/tcp`)).toSorted(),
    volumes: Object.keys(objectIn(settings, 'Volumes')).toSorted(),
    stopSignal: stringIn(settings, 'StopSignal'),
    entrypoint: stringsIn(settings, 'Entrypoint'),
    command: stringsIn(settings, 'Cmd'),
    healthcheck: healthcheckOf(objectIn(settings, 'Healthcheck')),
    ...(variables.length > 0 && { databaseVariables: Object.fromEntries(variables) }),
  }
}
