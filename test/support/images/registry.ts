// A container registry with one image and one user, for what no archive can show: pulls and their credentials. Run as a program,
// so that it can stand inside the namespaces of a machine: `node registry.ts ARCHIVE PORT USER PASSWORD`. It serves on 127.0.0.1, to
// which runtimes speak without TLS, and prints a line when it does.
// Source: OCI distribution specification; the archive is what node/cli/machines/images.ts makes.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const [archive = '', port = '', user = '', password = ''] = process.argv.slice(2)

interface Blob {
  readonly bytes: Buffer
  readonly type: string
}

const digestOf = (bytes: Buffer): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`

/** What the archive holds, by digest, and the digest of its manifest. */
function blobsOf(path: string): { readonly blobs: ReadonlyMap<string, Blob>; readonly manifest: string } {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-registry-'))
  try {
    execFileSync('tar', ['-xf', path, '-C', folder])
    const [{ Config, Layers }]: [{ readonly Config: string; readonly Layers: readonly string[] }] = JSON.parse(readFileSync(join(folder, 'manifest.json'), 'utf8'))
    const read = (name: string, type: string): Blob => ({ bytes: readFileSync(join(folder, name)), type })
    const config = read(Config, 'application/vnd.oci.image.config.v1+json')
    const layers = Layers.map((name) => read(name, 'application/vnd.oci.image.layer.v1.tar'))
    const described = ({ bytes, type }: Blob): object => ({ mediaType: type, digest: digestOf(bytes), size: bytes.length })
    const type = 'application/vnd.oci.image.manifest.v1+json'
    const manifest = { bytes: Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: type, config: described(config), layers: layers.map(described) })), type }
    return { blobs: new Map([config, ...layers, manifest].map((blob) => [digestOf(blob.bytes), blob])), manifest: digestOf(manifest.bytes) }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

const { blobs, manifest } = blobsOf(archive)
const wanted = `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`

createServer((request, response) => {
  if (request.headers.authorization !== wanted) {
    response.writeHead(401, { 'www-authenticate': 'Basic realm="test"' }).end()
    return
  }
  // A mirror is told in the query which registry is meant.
  const [, kind, name = ''] = /^\/v2\/.+\/(manifests|blobs)\/([^/?]+)(?:\?|$)/.exec(request.url ?? '') ?? []
  const digest = kind === 'manifests' && !name.startsWith('sha256:') ? manifest : name
  const blob = blobs.get(digest)
  if (blob === undefined) {
    response.writeHead(request.url === '/v2/' ? 200 : 404).end()
    return
  }
  response.writeHead(200, { 'content-type': blob.type, 'content-length': String(blob.bytes.length), 'docker-content-digest': digest })
  response.end(request.method === 'HEAD' ? undefined : blob.bytes)
}).listen(Number(port), '127.0.0.1', () => process.stdout.write('serving\n'))
