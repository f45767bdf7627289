// A machine's own credentials for registries, as `docker login` leaves them.
import { deepEqual } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { credentialsFor } from '../../../../node/kubelet/images/credentials.ts'
import { credentialFiles, readNodeCredentials } from '../../../../node/kubelet/images/node-credentials.ts'

describe('kubelet / images / credentials of the node', () => {
  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-credentials-'))
  })
  afterEach(() => rmSync(folder, { recursive: true }))
  const login = (file: string, name: string, mark = ''): void => {
    mkdirSync(join(folder, file, '..'), { recursive: true })
    writeFileSync(
      join(folder, file),
      `${mark}${JSON.stringify({ auths: { 'reg.lan': { auth: btoa(`${name}:secret`) } } })}`,
    )
  }
  const known = async (): Promise<readonly string[]> =>
    credentialsFor(
      'reg.lan/app',
      await readNodeCredentials(credentialFiles(join(folder, 'kubelet'), folder).slice(0, 2)),
    ).map(({ username }) => username)

  it("are those of the kubelet's folder, then those of its user", async () => {
    deepEqual(await known(), [])
    login('.docker/config.json', 'user')
    deepEqual(await known(), ['user'])
    login('kubelet/config.json', 'machine', '\uFEFF')
    deepEqual(await known(), ['machine', 'user'])
  })
})
