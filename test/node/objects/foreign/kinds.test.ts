// Which objects of Traefik and k3s are said to protect nothing in Shoal.
import { equal, match } from 'node:assert/strict'
import { lostProtectionText } from '../../../../node/objects/foreign/kinds.ts'

describe('objects / foreign / kinds', () => {
  it('says of what protected other routes that it no longer does', () => {
    match(lostProtectionText('IngressRoute', 'admin') ?? '', /do not protect Ingresses .* of the same host/)
    match(lostProtectionText('HelmChartConfig', 'traefik') ?? '', /entry points do not protect Ingresses/)
    match(lostProtectionText('TLSOption', 'default') ?? '', /clientAuth does not protect Ingresses/)
  })

  it('does not say it of other charts, and of what a route must name', () => {
    equal(lostProtectionText('HelmChartConfig', 'wiki'), undefined)
    equal(lostProtectionText('TLSOption', 'modern'), undefined)
  })
})
