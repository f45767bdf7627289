// A real S3 server for tests: SeaweedFS of conda-forge, on loopback, with signatures on. It has the bucket `backups`.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AwsClient } from 'aws4fetch'
import { condaProgram } from '../conda.ts'
import { eventually } from '../eventually.ts'
import { reservePort } from '../network/ports.ts'

type Environment = { readonly [name: string]: string }

const owner = { accessKey: 'OWNERKEY', secretKey: 'owner/secret+key' }
const identities = [{ name: 'owner', credentials: [owner], actions: ['Admin', 'Read', 'Write', 'List', 'Tagging'] }]
/** Whoever has keys may ask for a session in this role. */
const role = 'arn:aws:iam::role/keeper'
const allowing = (statement: object): object => ({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', ...statement }],
})
const sessions = {
  sts: {
    tokenDuration: '1h',
    maxSessionLength: '12h',
    issuer: 'test',
    signingKey: btoa('a key of thirty-two characters..'),
  },
  policies: [{ name: 'all', document: allowing({ Action: ['s3:*'], Resource: ['*'] }) }],
  roles: [
    {
      roleName: 'keeper',
      roleArn: role,
      attachedPolicies: ['all'],
      trustPolicy: allowing({ Principal: '*', Action: ['sts:AssumeRole'] }),
    },
  ],
}

export class Seaweed {
  readonly #folder = mkdtempSync(join(tmpdir(), 'shoal-seaweed-'))
  readonly #client = new AwsClient({
    accessKeyId: owner.accessKey,
    secretAccessKey: owner.secretKey,
    service: 's3',
    region: 'us-east-1',
    retries: 0,
  })
  #process: ChildProcess | undefined
  #port = 0

  get endpoint(): string {
    return `http://127.0.0.1:${this.#port}`
  }

  /** What a user sets. */
  get environment(): Environment {
    return {
      AWS_ACCESS_KEY_ID: owner.accessKey,
      AWS_SECRET_ACCESS_KEY: owner.secretKey,
      AWS_ENDPOINT_URL: this.endpoint,
    }
  }

  async start(): Promise<void> {
    this.#port = await reservePort()
    const ports = [`-s3.port=${this.#port}`, '-s3.port.iceberg=0']
    for (const name of [
      'master.port',
      'master.port.grpc',
      'volume.port',
      'volume.port.grpc',
      'filer.port',
      'filer.port.grpc',
      's3.port.grpc',
    ]) {
      ports.push(`-${name}=${await reservePort()}`)
    }
    const config = join(this.#folder, 's3.json')
    writeFileSync(config, JSON.stringify({ identities }))
    writeFileSync(`${config}.iam`, JSON.stringify(sessions))
    const files = [`-dir=${this.#folder}`, `-s3.config=${config}`, `-s3.iam.config=${config}.iam`]
    const sockets = [`-s3.localSocket=${this.#folder}/s3.sock`, `-filer.localSocket=${this.#folder}/filer.sock`]
    const small = [
      '-master.volumeSizeLimitMB=256',
      '-volume.max=100',
      '-volume.minFreeSpace=0',
      '-master.telemetry=false',
    ]
    const args = ['server', '-s3', '-ip=127.0.0.1', ...ports, ...files, ...sockets, ...small]
    this.#process = spawn(condaProgram('weed'), args, { cwd: this.#folder, stdio: 'ignore' })
    const takes = (path: string, body?: string): Promise<boolean> =>
      this.ask('PUT', path, { body }).then(
        ({ ok }) => ok,
        () => false,
      )
    await eventually('SeaweedFS to make a bucket', () => takes('/backups'), 120_000)
    await eventually('SeaweedFS to take a file', () => takes('/backups/ready', 'x'), 120_000)
  }

  /** A request of the bucket's owner, past Shoal. */
  ask(
    method: string,
    path: string,
    { body, headers }: { readonly body?: string | undefined; readonly headers?: Environment } = {},
  ): Promise<Response> {
    return this.#client.fetch(this.endpoint + path, { method, body: body ?? null, headers: headers ?? {} })
  }

  /** What a user sets who has temporary keys. */
  async session(): Promise<Environment> {
    const body = String(
      new URLSearchParams({ Action: 'AssumeRole', Version: '2011-06-15', RoleArn: role, RoleSessionName: 'test' }),
    )
    const headers = { 'content-type': 'application/x-www-form-urlencoded' }
    const text = await (
      await this.#client.fetch(this.endpoint, { method: 'POST', headers, body, aws: { service: 'sts' } })
    ).text()
    const field = (name: string): string => new RegExp(`<${name}>(.*?)<`).exec(text)?.[1] ?? ''
    return {
      ...this.environment,
      AWS_ACCESS_KEY_ID: field('AccessKeyId'),
      AWS_SECRET_ACCESS_KEY: field('SecretAccessKey'),
      AWS_SESSION_TOKEN: field('SessionToken'),
    }
  }

  async stop(): Promise<void> {
    if (this.#process?.exitCode === null) {
      this.#process.kill('SIGKILL')
      await once(this.#process, 'exit')
    }
    rmSync(this.#folder, { recursive: true })
  }
}
