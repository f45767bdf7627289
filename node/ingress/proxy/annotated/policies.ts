// Makes the routes of one Ingress out of its rules and annotations, with the Secrets and Services that these name.
// Pure.
import type { Secret } from '../../../objects/generated/core-v1.ts'
import type { Ingress, IngressBackend } from '../../../objects/generated/networking-v1.ts'
import { patternsFor } from '../../model/hosts/claims.ts'
import { readAnnotations } from '../../model/ingress/annotations.ts'
import { destinationOf, type DestinationWorld, serviceKeyOf } from '../../model/ingress/destinations.ts'
import { textIn, usersIn } from '../../model/ingress/htpasswd.ts'
import { objectionsTo } from '../../model/ingress/objections.ts'
import { hostsOf, type IngressPath, pathsOf } from '../../model/ingress/rules.ts'
import type { BackendEncryption, ExternalAuth, IngressSettings, Objection } from '../../model/ingress/settings.ts'
import { seconds } from '../../model/ingress/values.ts'
import {
  answerTimeoutAnnotation,
  servingClass,
  usualTimeoutAnnotation,
} from '../../../objects/services/ingress-class.ts'
import { servesEveryPort } from '../../../objects/services/every-port.ts'
import type { ServingInput } from '../../../network/proxy/model.ts'
import { pairOf, targetOf } from '../named.ts'
import type { Route } from '../routing.ts'
import type { BackendTls, Target } from '../types.ts'
import type { Policy } from './policy.ts'

/** What the routes of an Ingress are made of besides itself. */
export interface RouteWorld extends ServingInput, DestinationWorld {
  /** By `namespace/name`. */
  readonly secret: (key: string) => Secret | undefined
  /** Hosts that have a certificate by ACME, and those that wait for one. */
  readonly acme?: { readonly secured: ReadonlySet<string>; readonly pending: ReadonlySet<string> }
}

/** As with `backend-protocol: HTTPS` alone. */
const unverified: BackendEncryption = { secret: undefined, verifies: false, name: undefined, sendsName: false }

/** An Ingress with its annotations read. */
export class IngressRoutes {
  readonly ingress: Ingress
  readonly namespace: string
  readonly settings: IngressSettings
  readonly objections: readonly Objection[]
  readonly paths: readonly IngressPath[]
  readonly #world: RouteWorld

  constructor(ingress: Ingress, world: RouteWorld) {
    this.ingress = ingress
    this.namespace = ingress.metadata.namespace ?? ''
    this.#world = world
    this.settings = readAnnotations(ingress, world.classes).settings
    this.objections = objectionsTo(ingress, { classes: world.classes, secret: (name) => this.#secret(name) })
    this.paths = pathsOf(ingress, this.settings)
  }

  get isClosed(): boolean {
    return this.objections.some(({ closes }) => closes !== 'nothing')
  }

  /** `namespace/name`. */
  get key(): string {
    return `${this.namespace}/${this.ingress.metadata.name ?? ''}`
  }

  /** The Service of a backend as it is. */
  serviceOf({ service: named }: IngressBackend): Target {
    const key = `${this.namespace}/${named?.name ?? ''}`
    const to = named && destinationOf(this.ingress, named, this.#world)
    // A target without the name of a port keeps its backends when endpoints change.
    const empty: Target = { service: key, isHttp2: false, backends: [] }
    if (to === undefined) return empty
    if (to.kind === 'closed') return { ...empty, isClosed: true }
    const target: Target =
      to.kind === 'host'
        ? { ...empty, externalHost: to.host.replace(/\.$/, ''), backends: [{ address: to.host, port: to.port }] }
        : targetOf(to.service, to.port, this.#world)
    const { isPassthrough, isPlain } = this.settings
    if (isPassthrough === true || isPlain === true) return target
    if (to.scheme === 'https') return { ...target, tls: this.#tlsOf(unverified, target) }
    return to.scheme === 'h2c' ? { ...target, isHttp2: true } : target
  }

  /** A Service as this Ingress asks it. */
  asked(target: Target): Target {
    const { isGrpc, encryption, connectMs, sendMs } = this.settings
    const answerMs = this.#answerMs()
    return {
      ...target,
      ...(isGrpc === true ? { isHttp2: true } : {}),
      ...(encryption === undefined ? {} : { tls: this.#tlsOf(encryption, target) }),
      ...(answerMs === undefined ? {} : { answerMs }),
      ...(connectMs === undefined ? {} : { connectMs }),
      ...(sendMs === undefined ? {} : { sendMs }),
    }
  }

  /** The route of one of its paths. */
  routeOf({ host, path, match, written, isPattern, isText, backend }: IngressPath): Route {
    const own = this.#policyOf(host)
    // A rewrite of a path to itself is none, or it would cut off what follows.
    const policy = own?.rewrite === written ? { ...own, rewrite: undefined } : own
    const route: Route = {
      host,
      path,
      match,
      isDefault: false,
      ...(isText === true ? { isText } : {}),
      ...this.asked(this.serviceOf(backend)),
    }
    return { ...route, ...(isPattern ? { pattern: written } : {}), ...(policy === undefined ? {} : { policy }) }
  }

  /** The routes of its default backend, which has its guards too. */
  defaults(): readonly Route[] {
    const backend = this.ingress.spec?.defaultBackend
    if (backend === undefined) return []
    const hosts = [...new Set([...hostsOf(this.ingress), ''])]
    return hosts.map((host) => {
      const route = this.routeOf({
        host,
        path: '/',
        match: 'prefix',
        written: this.settings.request.rewrite ?? '/',
        isPattern: false,
        backend,
      })
      return { ...route, isDefault: true }
    })
  }

  /** A route that only sends clients elsewhere. */
  redirecting(host: string, match: Route['match'], status: number, to: string): Route {
    const policy: Policy = {
      ingress: this.key,
      isClosed: this.isClosed,
      toHttps: this.#isForHttps(host),
      redirect: { status, to },
    }
    return {
      host,
      path: '/',
      match,
      isDefault: false,
      service: `${this.namespace}/`,
      isHttp2: false,
      backends: [],
      policy,
    }
  }

  #secret(name: string | undefined): Secret | undefined {
    return name === undefined ? undefined : this.#world.secret(`${this.namespace}/${name}`)
  }

  /** Undefined if nothing ends an answer. Text that is no time says nothing. */
  #answerMs(): number | undefined {
    const sources = [this.ingress, servingClass(this.ingress, this.#world.classes)].map(
      (one) => one?.metadata.annotations ?? {},
    )
    const texts = sources.flatMap((annotations) => [
      annotations[answerTimeoutAnnotation],
      annotations[usualTimeoutAnnotation],
    ])
    const [stated = 0] = texts.flatMap((text) => seconds.read(text?.trim() ?? '') ?? [])
    return stated === 0 ? undefined : stated * 1_000
  }

  #tlsOf({ secret: secretName, verifies, name: given, sendsName }: BackendEncryption, target: Target): BackendTls {
    const { service, externalHost } = target
    const secret = this.#secret(secretName)
    const name = given ?? externalHost ?? `${service.split('/').reverse().join('.')}.svc`
    const client = pairOf(secret)
    const authorities = secret === undefined ? {} : { authorities: textIn(secret, 'ca.crt') }
    return {
      ...(sendsName || externalHost !== undefined ? { serverName: name } : {}),
      ...(verifies ? { trust: { ...authorities, names: [{ kind: 'dns', value: name }] } } : {}),
      ...(client.certificate === '' || client.key === '' ? {} : { client }),
    }
  }

  #isForHttps(host: string): boolean {
    const { toHttps, isPassthrough } = this.settings
    const { secured, pending } = this.#world.acme ?? {}
    if (toHttps === 'always' || toHttps === 'never') return toHttps === 'always'
    if (isPassthrough === true || secured?.has(host) === true) return true
    const hasTls = (this.ingress.spec?.tls ?? []).some(
      ({ hosts = [] }) => hosts.length === 0 || patternsFor(host).some((pattern) => hosts.includes(pattern)),
    )
    return toHttps === 'withTls' && hasTls && host !== '' && pending?.has(host) !== true
  }

  /** Peers do not ask the cluster's DNS, so the name of a Service leads to its endpoints here. */
  #externalOf(auth: ExternalAuth, ruleHost: string): Policy['external'] {
    const server = { ...auth, host: auth.host ?? ruleHost }
    const key = serviceKeyOf(server.host)
    if (key === undefined) return { server, target: undefined }
    const service = this.#world.service(key)
    const listed = service?.spec?.ports?.find((one) => one.port === server.port)
    const isUnlistedPort = listed === undefined && service !== undefined && servesEveryPort(service)
    const port = isUnlistedPort ? service.spec?.ports?.[0] : listed
    const target =
      service === undefined || port === undefined
        ? { service: key, isHttp2: false, backends: [] }
        : targetOf(service, port, this.#world)
    return {
      server: isUnlistedPort ? { ...server, isUnlistedPort } : server,
      target: server.isEncrypted ? { ...target, tls: { serverName: server.host } } : target,
    }
  }

  #policyOf(host: string): Policy | undefined {
    if (this.isClosed) return { ingress: this.key, isClosed: true }
    const { request, basicAuth, externalAuth } = this.settings
    const passwords = this.#secret(basicAuth?.secret)
    const parts = {
      ...request,
      toHttps: this.#isForHttps(host) || undefined,
      realm: basicAuth && {
        name: basicAuth.realm,
        users: passwords === undefined ? new Map<string, string>() : usersIn(passwords, basicAuth.isMap),
      },
      external: externalAuth && this.#externalOf(externalAuth, host),
    }
    return Object.values(parts).every((part) => part === undefined) ? undefined : { ingress: this.key, ...parts }
  }
}
