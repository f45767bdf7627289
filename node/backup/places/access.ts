// What opens a bucket, from where the tools of Amazon look for it: variables of the environment, or a file of profiles.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { unescape } from 'node:querystring'
import { messageOf } from '../../base/errors.ts'
import { savedText } from '../../base/saved-text.ts'
import { ifMissing } from '../../platform/failures.ts'
import { badPlace, noBucketAccess } from '../errors.ts'
import { profileIn } from './credentials.ts'

/** Variables by their names. */
export type Environment = { readonly [name: string]: string | undefined }

interface Keys {
  readonly accessKeyId: string
  readonly secretAccessKey: string
  /** Of keys that end with a session. */
  readonly sessionToken?: string | undefined
}

/** A bucket, and the keys that open it. */
export interface BucketAccess extends Keys {
  /** With the bucket's name behind it. */
  readonly endpoint: string
  readonly region: string
  /** In front of all names; empty, or with a slash at its end. */
  readonly prefix: string
}

/**
 * Reads an address `s3://bucket/prefix?endpoint=…&region=…`; what it leaves out comes from the environment. Pure but
 * for the file of profiles.
 */
export async function bucketAccess(address: string, environment: Environment): Promise<BucketAccess> {
  const url = URL.parse(address)
  const unknown = [...(url?.searchParams.keys() ?? [])].find((name) => name !== 'endpoint' && name !== 'region')
  if (url === null || url.protocol !== 's3:' || url.host === '' || unknown !== undefined) {
    throw badPlace.make({
      address,
      expected: 's3://BUCKET/PREFIX, which may end with ?endpoint=https://HOST&region=NAME',
    })
  }
  if (url.hash !== '') throw badPlace.make({ address, expected: '%23 instead of # in a prefix' })
  const region = url.searchParams.get('region') ?? given(environment, 'AWS_REGION', 'AWS_DEFAULT_REGION') ?? 'us-east-1'
  const server =
    url.searchParams.get('endpoint') ??
    given(environment, 'AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL') ??
    `https://s3.${region}.amazonaws.com`
  if (!/^https?:$/.test(URL.parse(server)?.protocol ?? ''))
    throw badPlace.make({ address, expected: 'an endpoint such as https://minio.example:9000' })
  // A percent sign that escapes nothing stays as it is.
  const prefix = unescape(url.pathname).replace(/^\/+|\/+$/g, '')
  const keys = keysIn(environment) ?? (await keysInFile(address, environment))
  if (/[^!-~]/.test(keys.accessKeyId + (keys.sessionToken ?? ''))) {
    throw noBucketAccess.make({
      address,
      reason: 'the access key or session token contains a space or another invalid character',
    })
  }
  return {
    endpoint: `${server.replace(/\/+$/, '')}/${url.host}`,
    region,
    prefix: prefix === '' ? '' : `${prefix}/`,
    ...keys,
  }
}

/** The variables that give this access again, for peers that have neither this environment nor these files. */
export function variablesOf({ endpoint, region, accessKeyId, secretAccessKey, sessionToken }: BucketAccess): {
  readonly [name: string]: string
} {
  return {
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    ...(sessionToken === undefined ? {} : { AWS_SESSION_TOKEN: sessionToken }),
    AWS_REGION: region,
    AWS_ENDPOINT_URL: endpoint.slice(0, endpoint.lastIndexOf('/')),
  }
}

/**
 * The first of these variables that says something. A file from Windows that a shell has read leaves a carriage return
 * behind each.
 */
const given = (environment: Environment, ...names: readonly string[]): string | undefined =>
  names.map((name) => environment[name]?.trim()).find((value) => value !== undefined && value !== '')

/** By the names of variables, or by those of profiles. */
function keysIn(settings: Environment, spelled = (name: string): string => name): Keys | undefined {
  const accessKeyId = given(settings, spelled('AWS_ACCESS_KEY_ID'))
  const secretAccessKey = given(settings, spelled('AWS_SECRET_ACCESS_KEY'))
  if (accessKeyId === undefined || secretAccessKey === undefined) return undefined
  return { accessKeyId, secretAccessKey, sessionToken: given(settings, spelled('AWS_SESSION_TOKEN')) }
}

async function keysInFile(address: string, environment: Environment): Promise<Keys> {
  const file =
    given(environment, 'AWS_SHARED_CREDENTIALS_FILE') ?? join(environment['HOME'] ?? '/root', '.aws/credentials')
  const bytes = await readFile(file)
    .catch(ifMissing(undefined))
    .catch((error: unknown) => {
      throw noBucketAccess.make({ address, reason: `${file} cannot be read (${messageOf(error)})` }, error)
    })
  if (bytes === undefined)
    throw noBucketAccess.make({ address, reason: `none are set in the environment, and ${file} does not exist` })
  const profile = given(environment, 'AWS_PROFILE') ?? 'default'
  const keys = keysIn(profileIn(savedText(bytes), profile), (name) => name.toLowerCase())
  if (keys === undefined)
    throw noBucketAccess.make({ address, reason: `${file} has no credentials for the profile ${profile}` })
  return keys
}
