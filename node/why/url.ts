// Why a URL does not work. What the command has found by visiting it is laid beside what the cluster's objects say,
// link by link: name, address, certificate, route, the Service behind it, and the answer. The first broken link ends
// the chain. Pure.
import { isNoRoute } from '../acme/model/no-route.ts'
import { broken, note } from '../base/findings/finding.ts'
import type { Service } from '../objects/generated/core-v1.ts'
import { readyAddresses } from '../objects/node-address.ts'
import { hasOtherProxy } from '../objects/services/endpoints.ts'
import { isOnPeers } from '../objects/services/on-peers.ts'
import { isWell, leadingTo } from './answer.ts'
import type { Cause } from './answer.ts'
import { accountRemedy } from './certificate.ts'
import { addressesOf } from './ingress.ts'
import { kinds } from './kinds.ts'
import { recordCauses } from './network/public-dns.ts'
import { withChecks } from './network/site-checks.ts'
import { candidatesFor } from './routing.ts'
import type { Candidate, Request } from './routing.ts'
import { whyService } from './service.ts'
import { dayText, listed } from './words.ts'
import type { World } from './world.ts'

/** What came of asking one address. */
export interface Attempt {
  readonly address: string
  /** Where it went no further, with the system's code: `ECONNREFUSED`, `ETIMEDOUT`. A redirect may change the port. */
  readonly failure?:
    | { readonly at: 'connection' | 'tls' | 'answer'; readonly code: string; readonly port?: number }
    | undefined
  /** Why this machine does not trust the certificate that it was shown. */
  readonly distrust?: string | undefined
  /** After the redirects within the host. */
  readonly status?: number | undefined
  /** Those redirects do not end. */
  readonly isLoop?: boolean | undefined
  /** Who responded, if the proxy was asked to identify itself. An intermediary is a cache or a filter in front of it. */
  readonly source?: 'cluster' | 'intermediary' | 'other' | undefined
}

/** What the command found out by itself. */
export interface Visit {
  readonly request: Request
  /** The system's code if the name leads nowhere. */
  readonly lookupFailure?: string | undefined
  /** One for each address of the name. */
  readonly attempts: readonly Attempt[]
}

/** The links that hold, in words, and what is wrong after them. */
export interface Chain {
  readonly passed: readonly string[]
  readonly causes: readonly Cause[]
}

/** One link: what to say if it holds, and what is wrong with it. */
interface Link {
  readonly holds?: string | undefined
  readonly causes: readonly Cause[]
}

/** What Debian and Ubuntu give the machine's own name in /etc/hosts. */
const ownNameAddress = '127.0.1.1'

const isLoopback = (address: string): boolean => address === '::1' || address.startsWith('127.')

const gatewayAddresses = (world: World): readonly string[] =>
  world
    .surveyed(kinds.gateways)
    .flatMap(({ status }) => status?.addresses ?? [])
    .flatMap(({ value }) => value ?? [])

/** The addresses at which sites are served; who may not read Nodes finds them in Ingresses and Gateways. */
function servingAddresses(world: World): readonly string[] {
  const nodes = world.list(kinds.nodes)
  if (nodes !== undefined) return readyAddresses(nodes)
  return [...new Set([...world.surveyed(kinds.ingresses).flatMap(addressesOf), ...gatewayAddresses(world)])]
}

const nodeAt = (address: string, world: World): string | undefined =>
  world.list(kinds.nodes)?.find(({ status }) => status?.addresses?.some((one) => one.address === address))?.metadata
    .name

/** The Service whose load balancer address, node port or port on the peers is asked for. */
function serviceAt({ request: { port }, attempts }: Visit, world: World): Service | undefined {
  return world.surveyed(kinds.services).find((service) => {
    if (hasOtherProxy(service)) return false
    const { spec, status } = service
    const hasAddress =
      isOnPeers(service) ||
      (status?.loadBalancer?.ingress ?? []).some(({ ip }) => attempts.some(({ address }) => address === ip))
    const ports = (spec?.ports ?? []).filter(({ protocol = 'TCP' }) => protocol === 'TCP')
    return ports.some((one) => one.nodePort === port || (hasAddress && one.port === port))
  })
}

/** Those addresses of the name that are none of the cluster's. */
function strangersIn({ attempts }: Visit, world: World): readonly string[] {
  const serving = [...servingAddresses(world), ...gatewayAddresses(world)]
  const addresses = attempts.map(({ address }) => address)
  return serving.length === 0
    ? []
    : addresses.filter((one) => !isLoopback(one) && !serving.includes(one) && nodeAt(one, world) === undefined)
}

const recordRemedy = (host: string, world: World): string =>
  `Have a DNS record for ${host} lead to ${listed(servingAddresses(world)) || 'the addresses of the nodes'}.`

function nameLink(visit: Visit, world: World): Link {
  const {
    request: { host },
    lookupFailure,
    attempts,
  } = visit
  const ofRecords = recordCauses(host, world)
  if (lookupFailure === 'ENOTFOUND' && !isWell({ causes: ofRecords })) return { causes: ofRecords }
  if (lookupFailure === 'ENOTFOUND')
    return {
      causes: [
        broken(
          'url-not-resolved',
          `The name ${host} has no address in DNS`,
          `${recordRemedy(host, world)} A new record may take some minutes to be seen.`,
        ),
      ],
    }
  if (lookupFailure !== undefined)
    return {
      causes: [
        broken(
          'url-not-resolved',
          `The name ${host} cannot be looked up (${lookupFailure})`,
          'Does this machine reach its DNS server, and do the name servers of the domain answer?',
        ),
      ],
    }
  const addresses = attempts.map(({ address }) => address)
  if (addresses.includes(host)) return { causes: [] }
  const ownName = note(
    'url-not-checked',
    `${host} is this machine's own name in /etc/hosts, so its public DNS record was not checked`,
    'Run this command on another machine to see what visitors get.',
  )
  return {
    holds: `${host} leads to ${listed(addresses)}.`,
    // A record of somebody else may still lead here, as through a CDN: the next links tell.
    causes: [
      ...(addresses.includes(ownNameAddress) ? [ownName] : []),
      ...ofRecords.map(({ code, cause, remedy }) => note(code, cause, remedy)),
    ],
  }
}

function unreached({ address, failure }: Attempt, visit: Visit, world: World): Cause {
  const { host } = visit.request
  const port = failure?.port ?? visit.request.port
  const code = failure?.code ?? ''
  const outcome = code === 'ECONNREFUSED' ? 'refuses connections' : `does not answer (${code})`
  if (strangersIn(visit, world).includes(address)) {
    return broken(
      'url-foreign-address',
      `${address} ${outcome} on port ${port}, and is not an address of the cluster`,
      `${recordRemedy(host, world)} If it is a router, have it forward port ${port} there. Many routers do so only for outside clients, so also try from another network.`,
    )
  }
  const node = nodeAt(address, world)
  const what = `${address}${node === undefined ? '' : ` (${node})`} ${outcome} on port ${port}`
  if (code === 'ECONNREFUSED')
    return broken(
      'url-unreachable',
      what,
      'Nodes open a port while an Ingress, a Gateway or a Service asks for it; guests open none for sites. `shoal doctor` on that node says more.',
    )
  return broken(
    'url-unreachable',
    what,
    `Check that the node is on, and that its firewall and its provider's allow port ${port}.`,
  )
}

function addressLink(visit: Visit, world: World): Link {
  const failed = visit.attempts.filter(({ failure }) => failure?.at === 'connection')
  const reached = visit.attempts.filter((one) => !failed.includes(one)).map(({ address }) => address)
  const causes = failed.map((attempt) => {
    if (!isNoRoute(attempt.address, attempt.failure?.code ?? '')) return unreached(attempt, visit, world)
    const untried = `${attempt.address} was not tried: this machine has no route to it`
    const isAnyTried = visit.attempts.some(({ address, failure }) => !isNoRoute(address, failure?.code ?? ''))
    return isAnyTried
      ? note('url-not-checked', untried)
      : broken('url-not-checked', untried, 'The site may work for others. Try from another network.')
  })
  return { holds: `Port ${visit.request.port} is open at ${listed(reached)}.`, causes }
}

/** What is wrong with the certificate of a rule that is asked for by HTTPS. */
function certificateCauses(host: string, rule: Candidate): readonly Cause[] {
  const { state, causes } = rule.certificate()
  // What is a note of a site that is served by HTTP is the broken link of one that is asked for by HTTPS.
  if (state === 'blocked') return causes.map((cause) => ({ ...cause, severity: 'broken' }))
  if (state !== 'none') return causes
  return [
    broken(
      'certificate-missing',
      `There is no certificate for ${host}`,
      `${accountRemedy} Or name a Secret with one in the tls of the Ingress or the Gateway.`,
    ),
  ]
}

function handshakeCause({ address, failure }: Attempt, visit: Visit, world: World): Cause {
  const { host, isSecure } = visit.request
  const ofCluster = isSecure
    ? 'Does the key in the Secret belong to its certificate?'
    : 'The site redirects to HTTPS, but has no certificate. Deploy with --email, or run `shoal acme setup`.'
  const remedy = strangersIn(visit, world).length > 0 ? recordRemedy(host, world) : ofCluster
  return broken('url-tls-failed', `${address} fails the TLS handshake (${failure?.code})`, remedy)
}

function certificateLink(visit: Visit, rule: Candidate, world: World): Link {
  const {
    request: { host, isSecure },
    attempts,
  } = visit
  if (!isSecure) return { causes: [] }
  const refused = attempts.find(({ failure }) => failure?.at === 'tls')
  const { state, issuer, notAfterMs } = rule.certificate()
  const causes = certificateCauses(host, rule)
  if (refused === undefined && attempts.every(({ distrust }) => distrust === undefined)) {
    const until = state === 'valid' && notAfterMs !== undefined ? ` until ${dayText(notAfterMs)}` : ''
    return { holds: `Its certificate is valid${until}.`, causes: causes.filter(({ severity }) => severity === 'note') }
  }
  if (!isWell({ causes })) return { causes }
  if (refused !== undefined) {
    const reports = rule.causes().filter(({ severity }) => severity === 'note')
    return { causes: [handshakeCause(refused, visit, world), ...reports] }
  }
  return {
    holds: state === 'valid' ? `The cluster has a certificate for it${issuer ? ` by ${issuer}` : ''}.` : undefined,
    causes,
  }
}

/**
 * A certificate that only this machine does not trust is told last: those with an authority of their own want the rest
 * of the chain.
 */
function trustLink({ attempts }: Visit, who = 'This machine'): Link {
  const doubted = attempts.find(({ distrust }) => distrust !== undefined)
  if (doubted === undefined) return { causes: [] }
  const remedy =
    'Browsers will warn. Use a certificate of a public authority, with its whole chain in tls.crt, or have the clients trust yours.'
  return {
    causes: [
      broken(
        'certificate-untrusted',
        `${who} does not trust the certificate that ${doubted.address} shows (${doubted.distrust})`,
        remedy,
      ),
    ],
  }
}

function noRule({ host, path, port }: Request, candidates: readonly Candidate[], world: World): Cause {
  const [first] = candidates
  if (first !== undefined) {
    const remedy = `Add a rule for it to the ${first.owner.kind.kind} ${first.owner.name} in the namespace ${first.owner.namespace}.`
    return {
      ...broken('url-no-route', `No rule for ${host} matches the path ${path}`, remedy),
      figures: [`There are rules for ${listed(candidates.map((one) => one.path))}.`],
    }
  }
  const ofIngresses = world
    .surveyed(kinds.ingresses)
    .flatMap(({ spec }) => spec?.rules ?? [])
    .flatMap((rule) => rule.host ?? [])
  const hosts = [...ofIngresses, ...world.surveyed(kinds.httpRoutes).flatMap(({ spec }) => spec.hostnames ?? [])]
  const what = `No Ingress and no route is for ${host}${hosts.includes(host) ? ` on port ${port}` : ''}`
  const remedy = `Create one, as \`shoal deploy --host ${host}\` does, or correct the host in the one that you have.`
  return {
    ...broken('url-no-route', what, remedy),
    figures: hosts.length === 0 ? [] : [`There are some for ${listed(hosts)}.`],
  }
}

function routeLink(rule: Candidate): Link {
  const { owner, path, services } = rule
  const causes = rule.causes()
  const external = rule.externalHost?.()
  const state = external === undefined ? 'which is healthy' : `which names the external host ${external}`
  const to = services.length === 0 ? '' : ` to the Service ${listed(services)}, ${state}`
  if (isWell({ causes }))
    return { holds: `The ${owner.kind.kind} ${owner.namespace}/${owner.name} has the rule ${path}${to}.`, causes }
  return {
    causes: [
      leadingTo('route-failing', `It leads to the ${owner.kind.kind} ${owner.name}`, [
        { subject: owner, causes, well: '' },
      ]),
    ],
  }
}

/** What a server error means if the request goes to a host outside the cluster. */
function externalCause(status: number, request: Request, world: World): Cause | undefined {
  const rule = candidatesFor(request, world).find(({ fitsPath }) => fitsPath)
  const host = rule?.externalHost?.()
  if (host === undefined) return undefined
  const what = status === 502 ? 'has no address, refuses the connection or does not speak HTTP' : 'fails or is too slow'
  const remedy = `Check that ${host} has an address in DNS or in coredns-custom, and that the nodes reach its port.`
  return broken('url-error-status', `It answers ${status}: the external host ${host} ${what}`, remedy)
}

/** What an answer means when all before it is well. */
function statusCause(status: number, request: Request, world: World): Cause | undefined {
  const external = status >= 500 ? externalCause(status, request, world) : undefined
  if (external !== undefined) return external
  if (status === 404)
    return broken(
      'url-error-status',
      'It answers 404, though a rule matches',
      `The program itself has nothing at ${request.path}, or expects the path rewritten.`,
    )
  if (status === 502)
    return broken(
      'url-error-status',
      'It answers 502: its Pods are Ready, but refuse the connection or do not speak HTTP',
      'Does the program listen on the targetPort of the Service, and on 0.0.0.0 rather than localhost?',
    )
  if (status === 504)
    return broken('url-error-status', 'It answers 504: its Pods take too long', 'Their logs may say why.')
  return status >= 500
    ? broken(
        'url-error-status',
        `It answers ${status}`,
        'Nothing is wrong on the way there, so the logs of its Pods should say why.',
      )
    : undefined
}

const redirectLoop = broken(
  'url-redirect-loop',
  'It redirects in a loop',
  `If a CDN in front connects by HTTP, have it use HTTPS: in Cloudflare, change the SSL/TLS mode from "Flexible" to "Full (strict)". Otherwise check the application's base URL, and that it trusts X-Forwarded-Proto.`,
)

function foreignAnswer({ address, status }: Attempt, host: string, world: World): Cause {
  const node = nodeAt(address, world)
  const remedy =
    node === undefined
      ? `${recordRemedy(host, world)} If a proxy is in front, check where it forwards to. If it is your router, and works from outside: \`shoal acme setup --public-address ${address}\`.`
      : `Another program or a firewall rule has the port on ${node}. \`shoal doctor\` there says more.`
  return broken('url-foreign-response', `The response of ${address} (${status}) is not from this cluster`, remedy)
}

function answerLink(visit: Visit, isOwnAddress: boolean, world: World): Link {
  const { request, attempts } = visit
  const { host } = request
  const causes = attempts.flatMap((attempt) => {
    const { address, failure, status, isLoop, source } = attempt
    if (isLoop === true) return [redirectLoop]
    if (source === 'other' || (source === 'intermediary' && (status ?? 0) >= 500))
      return [foreignAnswer(attempt, host, world)]
    if (failure?.at === 'answer')
      return [
        broken(
          'url-no-response',
          `${address} accepts the connection, but does not respond (${failure.code})`,
          'Does the program speak HTTP there? Its log may say more.',
        ),
      ]
    return status === undefined ? [] : (statusCause(status, request, world) ?? [])
  })
  const isProven = attempts.every(({ source }) => source === 'cluster')
  const strangers = isOwnAddress || isProven ? [] : strangersIn(visit, world)
  const doubt = `${listed(strangers)} is not an address of the cluster: unless it forwards requests there, the response is from another server`
  const doubts = strangers.length === 0 ? [] : [note('url-foreign-address', doubt, recordRemedy(host, world))]
  return {
    holds: `It answers ${listed(attempts.flatMap(({ status }) => status ?? []))}.`,
    causes: [...causes.slice(0, 1), ...doubts],
  }
}

/** What a visit alone shows to be wrong, for a site check. There a 404 is an answer like any other. */
export function visitCauses(visit: Visit, world: World): readonly Cause[] {
  const refused = visit.attempts.filter(({ failure }) => failure?.at === 'tls')
  const attempts = visit.attempts.filter(({ status, source }) => status !== 404 || source === 'other')
  return [
    ...nameLink(visit, world).causes,
    ...addressLink(visit, world).causes,
    ...refused.map((attempt) => handshakeCause(attempt, visit, world)),
    ...answerLink({ ...visit, attempts }, true, world).causes,
    ...trustLink(visit, 'A node').causes,
  ]
}

/** The links in their order, each made only when the one before it holds. */
function* linksOf(visit: Visit, world: World): Generator<Link> {
  yield nameLink(visit, world)
  const service = serviceAt(visit, world)
  if (service !== undefined) {
    // A Service without endpoints refuses connections, so it is looked at first.
    const answer = whyService(service, world)
    const leads = `It leads to the Service ${answer.subject.namespace}/${answer.subject.name}`
    yield {
      holds: `${leads}, which is healthy.`,
      causes: isWell(answer) ? [] : [leadingTo('backend-failing', leads, [answer])],
    }
    yield addressLink(visit, world)
    yield answerLink(visit, !isOnPeers(service), world)
    yield trustLink(visit)
    return
  }
  const candidates = candidatesFor(visit.request, world)
  const rule = candidates.find(({ fitsPath }) => fitsPath)
  const address = addressLink(visit, world)
  // Peers open no port that nothing asks for, so what refuses there is explained by what should have asked.
  const attempts = visit.attempts.filter((one) => !isNoRoute(one.address, one.failure?.code ?? ''))
  const isRefused = attempts.length > 0 && attempts.every(({ failure }) => failure?.code === 'ECONNREFUSED')
  const isUnopened = isRefused && strangersIn({ ...visit, attempts }, world).length === 0
  if (!isUnopened) yield address
  if (rule === undefined) return yield { causes: [noRule(visit.request, candidates, world)] }
  if (isUnopened) {
    if (visit.request.isSecure) yield { causes: certificateCauses(visit.request.host, rule) }
    yield { causes: routeLink(rule).causes }
    yield address
  }
  yield certificateLink(visit, rule, world)
  yield routeLink(rule)
  yield answerLink(visit, false, world)
  yield trustLink(visit)
  // One request cannot show this.
  const { causes } = withChecks([], rule.owner, [visit.request.host], world)
  yield { causes: causes.filter(({ code }) => code === 'site-error-rate') }
}

/** Follows the chain of a URL, in the namespaces that the world surveys. */
export function whyUrl(visit: Visit, world: World): Chain {
  const passed: string[] = []
  const notes: Cause[] = []
  for (const { holds, causes } of linksOf(visit, world)) {
    if (!isWell({ causes })) return { passed, causes: [...causes, ...notes] }
    if (holds !== undefined) passed.push(holds)
    notes.push(...causes)
  }
  return { passed, causes: notes }
}
