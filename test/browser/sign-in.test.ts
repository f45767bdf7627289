// Signing in to the dashboard at a real OpenID provider, in Debian's chromium: the person gets her own rights, and a
// refusal is explained.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import type { Browser, Page } from 'playwright-core'
import { openPage, startBrowser, type WatchedPage } from '../support/browser/page.ts'
import { TestProvider } from '../support/identity/oidc-provider.ts'
import { TeamBench } from '../support/identity/team.ts'

describe('browser / sign-in', () => {
  let bench: TeamBench
  let provider: TestProvider
  let browser: Browser
  let opened: WatchedPage
  let address: string

  before(async () => {
    bench = await TeamBench.start()
    // Another site than the provider's, as in real life: cookies that stay within a site would not come back.
    address = `https://localhost:${bench.api.server.port}/dashboard/`
    provider = await TestProvider.start([`${address}callback`])
    browser = await startBrowser()
    const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default'
    await bench.send('POST', `${rbac}/roles`, {
      metadata: { name: 'reader' },
      rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get', 'list', 'watch'] }],
    })
    await bench.send('POST', `${rbac}/rolebindings`, {
      metadata: { name: 'shop' },
      roleRef: { kind: 'Role', name: 'reader' },
      subjects: [{ kind: 'Group', name: 'oidc:shop' }],
    })
  })
  after(() => Promise.all([browser.close(), bench.stop(), provider.stop()]))
  beforeEach(async () => {
    provider.state = 'there'
    await bench.shoal('oidc', 'setup', bench.file(provider.configuration()))
    opened = await openPage(browser)
  })
  afterEach(async () => {
    await opened.context.close()
    deepEqual(opened.complaints, [])
  })

  async function signIn(name: string, place = ''): Promise<Page> {
    const { page } = opened
    await page.goto(address + place)
    await page.getByRole('link', { name: /^Sign in with 127\.0\.0\.1/ }).click()
    await page.getByLabel('Name').fill(name)
    await page.getByRole('button', { name: 'Go on' }).click()
    return page
  }

  const statusIn = (page: Page, path: string): Promise<unknown> =>
    page.evaluate(
      `fetch(${JSON.stringify(path)}, { headers: { authorization: 'Bearer ' + localStorage.getItem('signature') } }).then(({ status }) => status)`,
    )

  it('she comes back to where she was, with her own rights, until the cluster drops the provider', async () => {
    const page = await signIn('ann', '#/events')
    await page.getByTitle('oidc:ann@example.org').waitFor()
    equal(page.url().split('?')[0], `${address}#/events`)
    deepEqual(
      [await statusIn(page, '/api/v1/namespaces/default/configmaps'), await statusIn(page, '/api/v1/secrets')],
      [200, 403],
    )
    doesNotMatch((await opened.context.cookies()).map(({ name }) => name).join(), /sign-in/)
    await bench.shoal('oidc', 'remove')
    equal(await statusIn(page, '/api/v1/namespaces/default/configmaps'), 401)
  })

  it('says, as text, why the provider or the cluster does not let somebody in', async () => {
    match(await (await signIn('eve')).getByRole('alert').innerText(), /access_denied: no <b>eve<\/b> here/)
    match(await (await signIn('bob')).getByRole('alert').innerText(), /has not verified the email address/)
  })

  it('takes no answer that this browser has not asked for', async () => {
    await opened.page.goto(`${address}callback?code=a&state=`)
    match(await opened.page.getByRole('alert').innerText(), /not begun in this browser/)
  })

  it('takes a pasted token of the provider or of a personal kubeconfig, and keeps no part of it', async () => {
    const [, personal = ''] =
      /token: (\S+)/.exec(await bench.shoal('user', 'add', 'cem', '--role', 'reader', '-n', 'default')) ?? []
    const { page } = opened
    await page.goto(address)
    for (const [token, name] of [
      [personal, 'cem'],
      [await provider.token(), 'oidc:ann@example.org'],
    ] as const) {
      await page.getByLabel('Token').fill(token)
      await page.getByRole('button', { name: 'Sign in' }).click()
      await page.getByTitle(name).waitFor()
      equal(token.includes(String(await page.evaluate("localStorage.getItem('signature')"))), false)
      await page.getByRole('button', { name: 'Sign out' }).click()
    }
  })
})
