// Reads the findings of `shoal doctor` as Shoal 0.2.0 recorded them: without a code, and with their sorted words as the
// key. The patterns describe that release's stored format, so they do not follow the wording of this one. Pure.
import type { FindingCode } from '../../base/findings/codes.ts'
import type { Problem } from './problem.ts'

/** What makes two findings the same. */
export interface Identity {
  readonly code: FindingCode
  readonly nodes: readonly string[]
  readonly topic: string
}

const uncodedKey = /^Cluster\/\/\/[^/ ]+ [^/]*$/

/** The groups `a` and `b` are nodes. The first pattern that matches counts. */
const patterns: readonly (readonly [FindingCode, RegExp])[] = [
  ['no-quorum', /^no majority: /],
  ['nodes-not-checked', /^also not heard, /],
  ['path-mtu', /^(?<a>\S+) answers short messages /],
  ['daemon-not-listening', /^nothing listens at (?<a>\S+)/],
  ['node-no-response', /^(?:there is no way to|no answer from) (?<a>\S+)/],
  ['node-no-response', /^(?<a>\S+) does not answer /],
  ['node-key-mismatch', /^somebody with another key answers in place of (?<a>\S+)/],
  ['clock-skew', /^the clock of (?<a>\S+)/],
  ['node-certificate-expired', /^the certificates of (?<a>\S+)/],
  ['protocol-mismatch', /^(?<a>\S+) speaks version \d+ of the protocol and (?<b>\S+)/],
  ['incarnation-mismatch', /^(?<a>\S+) is at incarnation \d+ of the cluster and (?<b>\S+)/],
  ['incarnation-refused', /^\S+ is at a newer incarnation that (?<a>\S+)/],
  ['link-broken', /^(?<a>\S+) does not see (?<b>\S+),/],
  ['path-missing', /^there is no path between (?<a>\S+) and (?<b>\S+)\. /],
  ['tunnel-down', /^the tunnel of (?<a>\S+)/],
  ['firewall-blocks-pods', /^the firewall of (?<a>\S+) drops packets of Pods \((?<topic>.*?)\), and/],
  ['firewall-blocks-tunnel', /^the firewall of (?<a>\S+) drops what comes through the tunnel \((?<topic>.*?)\), and/],
  ['kubelet-port-closed', /^TCP port \d+ of (?<a>\S+) \S+ is closed: its logs/],
  ['api-port-closed', /^TCP port \d+ of (?<a>\S+) \S+ is closed: Pods/],
  ['pod-traffic-dropped', /^packets for Pods of (?<a>\S+)/],
  ['pod-network-down', /^the Pod network of (?<a>\S+)/],
  ['range-overlap', /^on (?<a>\S+), The network \S+ on (?<topic>\S+) overlaps (?<range>\S+),/],
  ['edge-down', /^on (?<a>\S+), /],
  ['reboot-overdue', /^(?<a>\S+): /],
]

/** Undefined for any other problem. */
export function uncodedIdentity({ key, cause }: Problem): Identity | undefined {
  if (!uncodedKey.test(key)) return undefined
  for (const [code, pattern] of patterns) {
    const match = pattern.exec(cause)
    if (match === null) continue
    const { a, b, topic, range } = match.groups ?? {}
    return { code, nodes: [a, b].filter((node) => node !== undefined), topic: [topic, range].join(' ').trim() }
  }
  return undefined
}
