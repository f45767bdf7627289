// What is read of a kubeconfig, and what is said of one that cannot be used.
import { deepEqual, rejects } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { badKubeconfig } from '../../../node/cli/errors.ts'
import { readKubeconfig, readKubeconfigs } from '../../../node/cli/kubeconfig.ts'
import { kubeconfig } from '../../../node/control/kubeconfig.ts'

describe('cli / kubeconfig', () => {
  let folder: string
  beforeEach(() => { folder = mkdtempSync(join(tmpdir(), 'shoal-kubeconfig-')) })
  afterEach(() => rmSync(folder, { recursive: true }))
  const file = (text: string): string => {
    writeFileSync(join(folder, 'config'), text)
    return join(folder, 'config')
  }

  it('reads what `shoal kubeconfig` writes', async () => {
    deepEqual(await readKubeconfig(file(kubeconfig({ cluster: 'c0ffee', server: 'https://a:6443', authority: 'CA', certificate: 'CERT', privateKey: 'KEY' }))),
      { server: 'https://a:6443', ca: 'CA', certificate: 'CERT', key: 'KEY', token: undefined })
  })

  it('reads what PowerShell has saved of it', async () => {
    const text = kubeconfig({ cluster: 'c0ffee', server: 'https://a:6443', authority: 'CA', certificate: 'CERT', privateKey: 'KEY' })
    const clean = await readKubeconfig(file(text))
    writeFileSync(join(folder, 'config'), `\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le')
    deepEqual(await readKubeconfig(join(folder, 'config')), clean)
  })

  it('takes the current context, and files beside it', async () => {
    writeFileSync(join(folder, 'ca.pem'), 'CA')
    const text = `
current-context: two
contexts: [{name: one, context: {cluster: a, user: a}}, {name: two, context: {cluster: b, user: b}}]
clusters: [{name: a, cluster: {server: https://a}}, {name: b, cluster: {server: https://b/, certificate-authority: ca.pem}}]
users: [{name: a, user: {token: x}}, {name: b, user: {token: t}}]
`
    deepEqual(await readKubeconfig(file(text)), { server: 'https://b', ca: 'CA', certificate: undefined, key: undefined, token: 't' })
  })

  it('reads several files as one, and takes the context that is asked for', async () => {
    const second = join(folder, 'second')
    writeFileSync(join(folder, 'token'), 'from-file\n')
    writeFileSync(second, `
current-context: two
contexts: [{name: two, context: {cluster: b, user: b}}]
clusters: [{name: a, cluster: {server: https://late}}, {name: b, cluster: {server: https://b}}]
users: [{name: b, user: {tokenFile: token}}]
`)
    const first = file(`
current-context: one
contexts: [{name: one, context: {cluster: a, user: b}}]
clusters: [{name: a, cluster: {server: https://a}}]
`)
    const access = { ca: '', certificate: undefined, key: undefined, token: 'from-file' }
    deepEqual(await readKubeconfigs([first, second]), { ...access, server: 'https://a' })
    deepEqual(await readKubeconfigs([first, second], 'two'), { ...access, server: 'https://b' })
    await rejects(readKubeconfigs([first, second], 'three'), /it has no context three/)
  })

  it('names credentials that it cannot have', async () => {
    const withUser = (user: string): string => file(`
current-context: c
contexts: [{name: c, context: {cluster: a, user: a}}]
clusters: [{name: a, cluster: {server: https://a}}]
users: [{name: a, user: ${user}}]
`)
    await rejects(readKubeconfig(withUser('{auth-provider: {name: oidc}}')), /auth-provider, which is not supported/)
    await rejects(readKubeconfig(withUser('{client-certificate: gone.pem}')), /cannot be used: .*gone\.pem/)
  })

  it('says what is wrong', async () => {
    for (const path of [join(folder, 'none'), file('a: [')]) await rejects(readKubeconfig(path), (error) => badKubeconfig.is(error))
    await rejects(readKubeconfig(file('current-context: x')), /has no server/)
  })
})
