// The Ingresses of a service: the one for its hosts, with `x-shoal.basic_auth`, and those of `x-shoal.redirect_www`.
// Pure.
import { nginxPrefix } from '../../../ingress/model/ingress/values.ts'
import { webPortName } from '../../../objects/pods/projects.ts'
import type { Service } from '../../compose/types.ts'
import { addSecret } from '../contents.ts'
import type { Converting } from '../converting.ts'
import { hashOf, objectName } from '../names.ts'
import type { ServedHost } from '../types.ts'
import { ingressAnnotations } from './allow.ts'
import type { WebSite } from './types.ts'

type Annotations = Readonly<Record<string, string>>

/** An Ingress that serves the same paths on each of its hosts. */
export interface WantedIngress extends Pick<WebSite, 'hosts' | 'paths'> {
  readonly name: string
  readonly annotations: Annotations
  readonly pathType?: string
  /** The port of the container, if it is not the site's. */
  readonly otherPort?: number | undefined
}

/** The name of the Service behind the Ingresses of a service. */
export const backendName = ({ name }: Service): string => `${objectName(name)}-${webPortName}`

/** Adds the Ingress, and answers its hosts. */
export function addIngress(service: Service, wanted: WantedIngress, converting: Converting): readonly ServedHost[] {
  const { name, hosts, paths, annotations, pathType = 'Prefix', otherPort } = wanted
  const port = otherPort === undefined ? { name: webPortName } : { number: otherPort }
  const backend = { service: { name: backendName(service), port } }
  const http = { paths: paths.map((path) => ({ path, pathType, backend })) }
  const metadata = converting.metadata(name, service, annotations)
  const spec = { rules: hosts.map((host) => ({ host, http })) }
  converting.add({ apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata, spec }, service.at())
  return hosts.map((host) => ({ host, service: service.name, ingress: name }))
}

/** Adds the Secret with the lines of an htpasswd file, and answers the annotations that ask for those passwords. */
export function passwordAnnotations(
  service: Service,
  users: readonly string[] | undefined,
  converting: Converting,
): Annotations {
  if (users === undefined) return {}
  const purpose = { service, title: 'basic-auth', origin: service.at() }
  const secret = addSecret([['auth', Buffer.from(users.join('\n'))]], purpose, converting)
  return { [`${nginxPrefix}auth-type`]: 'basic', [`${nginxPrefix}auth-secret`]: secret }
}

/** The Ingress for `x-shoal.host` or `--host`. */
export function addSiteIngress(service: Service, site: WebSite, converting: Converting): readonly ServedHost[] {
  const annotations = {
    ...service.site?.annotations,
    ...passwordAnnotations(service, service.site?.users, converting),
    ...ingressAnnotations(service.allow),
  }
  return addIngress(service, { ...site, name: objectName(service.name), annotations }, converting)
}

/** Each other name has a rule of its own, and so gets a certificate and DNS records as any host does. */
export function addWwwRedirects(service: Service, site: WebSite, converting: Converting): readonly ServedHost[] {
  return [...(site.redirects ?? [])].flatMap(([from, to]) => {
    const annotations = {
      [`${nginxPrefix}permanent-redirect`]: `$scheme://${to}$request_uri`,
      [`${nginxPrefix}permanent-redirect-code`]: '308',
      ...ingressAnnotations(converting.options.routes?.get(to) ?? service.allow),
    }
    const name = `${objectName(service.name)}-www-${hashOf(from)}`
    return addIngress(service, { name, hosts: [from], paths: ['/'], annotations }, converting)
  })
}
