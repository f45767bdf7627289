// A program that serves gallery.ts through the proxy at https://localhost, in a network namespace of its own. It
// prints a line when it is ready.
import { createServer } from 'node:http'
import { createAuthority } from '../../../node/identity/ca.ts'
import { gallery } from './gallery.ts'
import { ingressOf, IngressSite, secretOf } from './ingress-site.ts'

const site = new IngressSite()
const { certificate, privateKey } = await createAuthority('localhost', Date.now())
site.secrets.set('default/pair', secretOf({ 'tls.crt': certificate, 'tls.key': privateKey }))
await site.proxy.start({ http: 80, https: 443 })
await site.add('web', createServer(gallery))
site.use([ingressOf({}, { host: 'localhost', tls: 'pair' })])
process.stdout.write('ready\n')
