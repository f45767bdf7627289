// The stored results of the site checks (node/sites), and the key with which the proxy recognises a check. Pure.
import type { Named, Observation } from '../../base/findings/finding.ts'
import type { IngressClass } from '../../objects/generated/networking-v1.ts'
import { ownIngressClass } from '../../objects/services/ingress-class.ts'

/** On the ConfigMap with the results. */
export const siteChecksLabel = 'shoal.dev/site-checks'

/** Of that ConfigMap. Its key `results` has a JSON object, with a result for each `resultKey`. */
export const siteChecksMetadata = {
  namespace: 'kube-system',
  name: 'shoal-site-checks',
  labels: { [siteChecksLabel]: 'results' },
}

/** What is known of a site. It has no time, so that nothing is written while it stays the same. */
export interface CheckResult {
  /** `skipped`: the way of its visitors could not be tried. */
  readonly state: 'passed' | 'failed' | 'skipped'
  readonly finding?: Observation | undefined
  /** It has once answered at a public address, so the nodes are able to reach it there. */
  readonly wasReached?: boolean | undefined
}

/** Identifies a host of an Ingress or a route. */
export const resultKey = ({ kind, namespace, name }: Named, host: string): string =>
  [kind, namespace, name, host].join('/')

/** A random value that every proxy has already, and that differs between clusters. */
export const checkKeyOf = (classes: readonly IngressClass[] = []): string | undefined =>
  classes.find(({ metadata }) => metadata.name === ownIngressClass)?.metadata.uid
