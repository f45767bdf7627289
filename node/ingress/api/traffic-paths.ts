// The API paths for the traffic of Ingresses and Gateways, and the permission that each needs.
import type { FeaturePath } from '../../apiserver/features.ts'
import { accessLogPath, trafficPath } from '../model/traffic/paths.ts'

const answer: FeaturePath['answer'] = async (deps, call) => (await import('./traffic.ts')).answerTraffic(deps, call)

const listIngresses = {
  verb: 'list',
  group: 'networking.k8s.io',
  version: 'v1',
  resource: 'ingresses',
  subresource: '',
}
const getPodLogs = { verb: 'get', group: '', version: 'v1', resource: 'pods', subresource: 'log' }

/** To RBAC and the audit policy, the plots are a list of Ingresses, and the access log is the log of all Pods. */
export const trafficPaths: ReadonlyMap<string, FeaturePath> = new Map([
  [trafficPath, { authorizedAs: listIngresses, answer }],
  [accessLogPath, { authorizedAs: getPodLogs, answer }],
])
