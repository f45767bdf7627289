// Puts the results of the Pod network check into words, for `shoal doctor` and `shoal add`. Pure.
import type { PodNetworkCheck } from '../../base/control.ts'
import type { FindingCode } from '../../base/findings/codes.ts'
import { broken, onNodes, type ReportedFinding } from '../../base/findings/finding.ts'

/** What does not work on one machine, each with its likely cause. */
export function podNetworkProblems(check: PodNetworkCheck): readonly ReportedFinding[] {
  if ('unchecked' in check) return []
  const nodesWith = (size: string): readonly string[] =>
    check.pods.flatMap(({ node, packets }) => (packets === size ? [node] : []))
  const [unreached, smallOnly] = [nodesWith('none'), nodesWith('small')]
  const problems: ReportedFinding[] = []
  const add = (code: FindingCode, others: readonly string[], fault: string, remedy: string): void => {
    problems.push(
      onNodes([...new Set([check.node, ...others])], broken(code, `Pods on ${check.node} ${fault}`, remedy)),
    )
  }
  if (!check.dns)
    add(
      'pod-dns-failed',
      [],
      'cannot resolve names',
      "Check that node's firewall for rules that drop UDP port 53 or 7453.",
    )
  if (!check.service)
    add('pod-service-failed', [], 'cannot reach the Service "kubernetes"', "Check the firewalls for the API's port.")
  if (unreached.length > 0)
    add(
      'pod-traffic-dropped',
      unreached,
      `cannot reach Pods on ${unreached.join(', ')}`,
      "Check the firewalls' forwarding rules.",
    )
  if (smallOnly.length > 0)
    add(
      'path-mtu',
      smallOnly,
      `lose large packets to or from Pods on ${smallOnly.join(', ')}`,
      'Check the MTU of the path.',
    )
  return problems
}

/** Where everything works, and what was not checked. `checks` is undefined if the daemon has sent none. */
export function podNetworkLines(checks: readonly PodNetworkCheck[] | undefined): readonly string[] {
  if (checks === undefined) return ['Pod network: not checked, because this daemon is a witness or older than 0.2.0']
  const nodesByOutcome = Map.groupBy(
    checks.filter((check) => podNetworkProblems(check).length === 0),
    (check) => {
      if ('unchecked' in check) return `not checked, because ${check.unchecked}`
      if (check.pods.length === 0) return 'DNS and a Service work; other Pods were not checked'
      const where = check.pods.some(({ node }) => node !== check.node) ? 'other nodes' : 'the same node'
      return `DNS, a Service and large packets to Pods on ${where} work`
    },
  )
  return [...nodesByOutcome].map(([outcome, same]) => {
    const names = same.map(({ node }) => node).sort()
    return `Pod network of ${names.join(', ')}: ${outcome}`
  })
}
