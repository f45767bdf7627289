// What an operator would ask of the proxy: how long a change takes to be in force, and how many rules there are.
import { counter, gauge, histogram } from '../base/metrics.ts'

export const syncSeconds = histogram(
  'shoal_proxy_sync_seconds', 'Time from a change of Services, endpoints or members to rules in force.',
  [0.005, 0.01, 0.02, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5],
)

export const programmingSeconds = histogram(
  'kubeproxy_network_programming_duration_seconds', 'The same as shoal_proxy_sync_seconds under the name that the reference has. It begins when this peer learns of the change.',
  [0.005, 0.01, 0.02, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60],
)

export const loadSeconds = histogram(
  'kubeproxy_sync_proxy_rules_duration_seconds', 'Time to load the rules of the proxy into the kernel.',
  [0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256, 0.512, 1, 2, 4, 8, 16],
)

export const frontends = gauge('shoal_proxy_frontends', 'Addresses and ports that the proxy answers for.')

export const balancerAddresses = gauge('shoal_load_balancer_addresses', 'Load balancer addresses that this peer answers for.')

export const dnsAnswers = counter('shoal_dns_answers_total', 'DNS answers by where they came from: cluster, upstream or error.', ['source'])

export const edgeFailures = counter(
  'shoal_edge_failures_total', 'Times that the process which serves Ingress and DNS ended, hung or did not start.',
)
