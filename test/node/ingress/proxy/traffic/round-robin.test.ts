// The replicas of a Service share its requests, whatever other Services are asked in between.
import { deepEqual } from 'node:assert/strict'
import { ingressOf, IngressSite } from '../../../../support/ingress/ingress-site.ts'

describe('ingress / proxy / traffic / round-robin', () => {
  let site: IngressSite
  before(async () => {
    site = await IngressSite.start()
  })
  after(() => site.stop())

  it('gives each replica its share when two Services are asked in turn', async () => {
    await Promise.all([site.addEcho('web', 'web2'), site.addEcho('api'), site.addEcho('api', 'api2')])
    site.use([ingressOf({}), ingressOf({ 'enable-cors': 'true' }, { path: '/api', service: 'api' })])
    const counts: Record<string, number> = {}
    for (let request = 0; request < 40; request++) {
      const { name } = await site.echo(request % 2 === 0 ? '/' : '/api')
      counts[name] = (counts[name] ?? 0) + 1
    }
    deepEqual(counts, { web: 10, web2: 10, api: 10, api2: 10 })
  })
})
