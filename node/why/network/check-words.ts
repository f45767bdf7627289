// Puts the results of the Pod network check into words, for `shoal doctor` and `shoal add`. Pure.
import type { PodNetworkCheck } from '../../base/control.ts'

/** What does not work on one machine, each with its likely cause. */
export function podNetworkProblems(check: PodNetworkCheck): readonly string[] {
  if ('unchecked' in check) return []
  const nodesWith = (size: string): string =>
    check.pods.flatMap(({ node, packets }) => (packets === size ? [node] : [])).join(', ')
  const [unreached, smallOnly] = [nodesWith('none'), nodesWith('small')]
  const problems: string[] = []
  if (!check.dns) problems.push("cannot resolve names: check that node's firewall for rules that drop UDP port 53")
  if (!check.service) problems.push('cannot reach the Service "kubernetes": check the firewalls for the API\'s port')
  if (unreached !== '') problems.push(`cannot reach Pods on ${unreached}: check the firewalls' forwarding rules`)
  if (smallOnly !== '') problems.push(`lose large packets to or from Pods on ${smallOnly}: check the MTU of the path`)
  return problems.map((problem) => `Pods on ${check.node} ${problem}`)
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
