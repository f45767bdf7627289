// Debian's docker-registry on loopback, with one user, and small images to push to it.
import { ok } from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hashSync } from 'bcryptjs'
import { type Descriptor, mediaTypes } from '../../../node/objects/images/documents.ts'
import { eventually } from '../eventually.ts'
import { reservePort } from '../network/ports.ts'

/** The only user. */
export const registryLogin = { username: 'ann', password: 'open: sesame' }

/** The same as `docker login` saves it. */
export const registryAuth = btoa(`${registryLogin.username}:${registryLogin.password}`)

const describe = (mediaType: string, bytes: Buffer): Descriptor => ({
  mediaType,
  digest: `sha256:${hash('sha256', bytes)}`,
  size: bytes.length,
})

/** A registry's storage, and the processes that serve it. */
export class DockerRegistry {
  readonly port: number
  readonly host: string
  readonly #folder = mkdtempSync(join(tmpdir(), 'shoal-registry-'))
  readonly #servers: ChildProcess[] = []
  #layer: Buffer | undefined

  private constructor(port: number) {
    this.port = port
    this.host = `127.0.0.1:${port}`
    writeFileSync(join(this.#folder, 'users'), `${registryLogin.username}:${hashSync(registryLogin.password, 4)}\n`)
  }

  static async start(): Promise<DockerRegistry> {
    const registry = new DockerRegistry(await reservePort())
    await registry.serve(registry.port)
    return registry
  }

  /** Serves the same images on another port, in the network namespace of `pid`, or with other `auth` settings. */
  async serve(
    port: number,
    { pid, auth }: { readonly pid?: number | undefined; readonly auth?: object } = {},
  ): Promise<void> {
    const file = join(this.#folder, `config-${this.#servers.length}.yml`)
    const config = {
      version: '0.1',
      storage: { filesystem: { rootdirectory: join(this.#folder, 'storage') }, delete: { enabled: true } },
      http: { addr: `127.0.0.1:${port}` },
      auth: auth ?? { htpasswd: { realm: 'test', path: join(this.#folder, 'users') } },
    }
    writeFileSync(file, JSON.stringify(config))
    const enter = pid === undefined ? [] : ['nsenter', '-t', String(pid), '-n']
    const server = spawn('env', [...enter, 'docker-registry', 'serve', file], { stdio: ['ignore', 'ignore', 'pipe'] })
    this.#servers.push(server)
    let log = ''
    server.stderr.on('data', (chunk) => (log += String(chunk)))
    await eventually('the registry starts', () => log.includes('listening on') || server.exitCode !== null)
    ok(server.exitCode === null, log)
  }

  /** Pushes busybox for two architectures, with these settings. Answers the digest of the index. */
  async push(repository: string, tag: string, settings: (architecture: string) => object): Promise<string> {
    const layer = await this.#putBlob(repository, mediaTypes.layer, (this.#layer ??= this.#busybox()))
    const manifests = []
    for (const architecture of ['arm64', 'amd64']) {
      const platform = { architecture, os: 'linux' }
      const document = {
        ...platform,
        config: settings(architecture),
        rootfs: { type: 'layers', diff_ids: [layer.digest] },
      }
      const config = await this.#putBlob(repository, mediaTypes.config, Buffer.from(JSON.stringify(document)))
      const manifest = await this.#putManifest(
        repository,
        mediaTypes.manifest,
        { config, layers: [layer] },
        architecture,
      )
      manifests.push({ ...manifest, platform })
    }
    return (await this.#putManifest(repository, mediaTypes.index, { manifests }, tag)).digest
  }

  /** Deletes an index, as some registries do when its tag moves. */
  async delete(repository: string, digest: string): Promise<void> {
    await this.#send('DELETE', `/v2/${repository}/manifests/${digest}`, Buffer.alloc(0))
  }

  async stop(): Promise<void> {
    await Promise.all(this.#servers.filter((server) => server.kill()).map((server) => once(server, 'exit')))
    rmSync(this.#folder, { recursive: true, force: true })
  }

  #busybox(): Buffer {
    const bin = join(this.#folder, 'bin')
    mkdirSync(bin)
    copyFileSync('/bin/busybox', join(bin, 'busybox'))
    for (const program of ['sh', 'cat', 'cp', 'sleep']) symlinkSync('busybox', join(bin, program))
    return execFileSync('tar', ['-C', this.#folder, '-c', 'bin'], { maxBuffer: 16 * 2 ** 20 })
  }

  async #putBlob(repository: string, mediaType: string, bytes: Buffer): Promise<Descriptor> {
    const blob = describe(mediaType, bytes)
    const location = await this.#send('POST', `/v2/${repository}/blobs/uploads/`, Buffer.alloc(0))
    await this.#send('PUT', `${location}&digest=${blob.digest}`, bytes)
    return blob
  }

  async #putManifest(repository: string, mediaType: string, fields: object, tag: string): Promise<Descriptor> {
    const bytes = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, ...fields }))
    await this.#send('PUT', `/v2/${repository}/manifests/${tag}`, bytes, mediaType)
    return describe(mediaType, bytes)
  }

  async #send(method: string, path: string, bytes: Buffer, type = 'application/octet-stream'): Promise<string | null> {
    const headers = { authorization: `Basic ${registryAuth}`, 'content-type': type }
    const answer = await fetch(new URL(path, `http://${this.host}`), { method, headers, body: new Uint8Array(bytes) })
    ok(answer.ok, await answer.text())
    return answer.headers.get('location')
  }
}
