// Programs that a kubeconfig names for its credentials: what they are told, when they run again, and what is said when
// they fail.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseKubeconfig, readKubeconfig } from '../../../node/cli/kubeconfig.ts'
import type { JsonObject } from '../../../node/objects/json.ts'

const apiVersion = 'client.authentication.k8s.io/v1'

function kubeconfigOf(exec: JsonObject): string {
  return JSON.stringify({
    'current-context': 'c',
    contexts: [{ name: 'c', context: { cluster: 'a', user: 'a' } }],
    clusters: [{ name: 'a', cluster: { server: 'https://a' } }],
    users: [{ name: 'a', user: { exec: { apiVersion, command: './login', ...exec } } }],
  })
}

describe('cli / exec credentials', () => {
  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-exec-'))
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  function withProgram(script: string, exec: JsonObject = {}): ReturnType<typeof readKubeconfig> {
    writeFileSync(join(folder, 'login'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    writeFileSync(join(folder, 'config'), kubeconfigOf(exec))
    return readKubeconfig(join(folder, 'config'))
  }
  const printing = (status: JsonObject): string =>
    `cat <<END\n${JSON.stringify({ apiVersion, kind: 'ExecCredential', status })}\nEND`

  it('tells the program its arguments, its variables and the cluster', async () => {
    const script = `server=$(echo "$KUBERNETES_EXEC_INFO" | grep -o https://a)\n${printing({ token: '$1 $WORD $server' })}`
    const { token } = await withProgram(script, {
      args: ['a;b'],
      env: [{ name: 'WORD', value: 'w' }],
      provideClusterInfo: true,
    })
    equal(token, 'a;b w https://a')
    const { certificate, key } = await withProgram(printing({ clientCertificateData: 'CERT', clientKeyData: 'KEY' }))
    deepEqual([certificate, key], ['CERT', 'KEY'])
  })

  it('runs it again only when its token is about to expire', async () => {
    for (const [leftMs, isSame] of [
      [3_600_000, true],
      [1_000, false],
    ] as const) {
      const access = await withProgram(
        printing({ token: '$$', expirationTimestamp: new Date(Date.now() + leftMs).toISOString() }),
      )
      equal((await access.renewedToken?.()) === access.token, isSame)
    }
  })

  it('says why there is no credential', async () => {
    await rejects(withProgram('exit 3'), /exited with status 3/)
    await rejects(withProgram('echo secret'), /did not print valid JSON$/)
    await rejects(withProgram(printing({})), /did not print an ExecCredential/)
    await rejects(withProgram('', { command: './gone', installHint: 'Install it.' }), /was not found\. Install it\./)
    await rejects(withProgram('', { apiVersion: 'v1' }), /exec\.apiVersion must be/)
  })

  it('runs nothing for a kubeconfig that another machine has sent', async () => {
    equal((await parseKubeconfig(kubeconfigOf({ command: '/bin/false' }), 'from elsewhere')).token, undefined)
  })
})
