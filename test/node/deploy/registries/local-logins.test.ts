// Logins as `docker login` and credential helpers keep them.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readLocalLogin } from '../../../../node/deploy/registries/local-logins.ts'

const helper = `#!/bin/sh
read -r server
[ "$1 $server" != "get unknown.test" ] || { echo 'credentials not found in native keychain'; exit 1; }
echo "{\\"Username\\": \\"\${0##*-}\\", \\"Secret\\": \\"$server\\"}"
`

describe('deploy / registries / local logins', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-logins-'))
  const save = (content: string | Buffer): void => writeFileSync(join(folder, 'config.json'), content)
  const read = (registry: string) => readLocalLogin(registry, { DOCKER_CONFIG: folder, PATH: folder })
  after(() => rmSync(folder, { recursive: true }))

  it('finds the login of exactly that registry, however the file was saved', async () => {
    const auths = { 'https://index.docker.io/v1/': { auth: btoa('hub:a:b') }, 'r.test:5000': { auth: btoa('ann:c') } }
    for (const encoding of ['utf8', 'utf16le'] as const) {
      save(Buffer.from(`\uFEFF${JSON.stringify({ auths })}\r\n`, encoding))
      deepEqual(await read('docker.io'), { username: 'hub', password: 'a:b' })
      equal((await read('r.test:5000'))?.username, 'ann')
      for (const other of ['r.test', 'sub.r.test:5000', 'docker.io.test']) equal(await read(other), undefined)
    }
  })

  it("asks the registry's own helper, or else the general one", async () => {
    for (const name of ['own', 'store'])
      writeFileSync(join(folder, `docker-credential-${name}`), helper, { mode: 0o755 })
    save(JSON.stringify({ credsStore: 'store', credHelpers: { 'r.test': 'own', 'broken.test': 'missing' } }))
    deepEqual(await read('r.test'), { username: 'own', password: 'r.test' })
    deepEqual(await read('docker.io'), { username: 'store', password: 'https://index.docker.io/v1/' })
    equal(await read('unknown.test'), undefined)
    await rejects(read('broken.test'), /docker-credential-missing failed/)
  })

  it("goes on to another tool's file if a helper is missing, and takes a key with a path", async () => {
    const broken = join(folder, 'auth.json')
    writeFileSync(broken, JSON.stringify({ credsStore: 'missing' }))
    save(JSON.stringify({ auths: { 'r.test/ann': { auth: btoa('ann:c') } } }))
    const environment = { REGISTRY_AUTH_FILE: broken, DOCKER_CONFIG: folder, PATH: folder }
    equal((await readLocalLogin('r.test', environment))?.username, 'ann')
  })

  it('names a login that it cannot use, without quoting it', async () => {
    save('{"auths": secret}')
    await rejects(read('r.test'), /config.json is not valid JSON$/)
    save(JSON.stringify({ auths: { 'r.test': { identitytoken: 'secret' } } }))
    await rejects(read('r.test'), /identity token/)
  })
})
