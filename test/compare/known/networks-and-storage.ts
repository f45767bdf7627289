// Known differences from the real server in networking and storage.
import type { KnownDifference } from './types.ts'

/** Of Services, volumes, Nodes and the sharing of the API server. */
export const ofNetworksAndStorage: readonly KnownDifference[] = [
  {
    because: 'meant',
    reason:
      'A Node gets its ranges when it is made, not later from a controller, and keeps them if an update leaves them out.',
    id: /^Node\/\S+ \S+ spec(\.podCIDRs?(\[0\])?)? = |^node$/,
    sorts: ['object', 'accepted', 'cause'],
    where: /(spec\.|f:)podCIDRs?$/,
  },
  {
    because: 'unmended',
    reason: 'A new Node is tainted by its conditions alone, not as not ready until a controller has seen them.',
    sorts: ['object'],
    where: /^spec\.taints$/,
    real: /node\.kubernetes\.io\/not-ready/,
  },
  {
    because: 'meant',
    reason: 'A port for health checks must be in the range of node ports.',
    sorts: ['refused'],
    where: /^spec\.healthCheckNodePort$/,
    ours: /not in the valid range/,
  },
  {
    because: 'meant',
    inRecordings: true,
    reason: 'A dry run of a Service is refused for an address or a port that it could not get.',
    id: /^create Service:/,
    sorts: ['refused'],
    ours: /already allocated|not in the valid range/,
  },
  {
    because: 'meant',
    reason:
      'Two ports that would share a node port are invalid, and no error of the server. The node port is drawn by lot.',
    id: /^Service\/\S+ \S+ spec\.ports/,
    sorts: ['code', 'cause'],
    real: /^500 duplicate nodePort|^Duplicate value: 3\d{4}$/,
  },
  {
    because: 'unmended',
    reason:
      'A change to what is fixed in a claim or a volume is refused with all its faults; Kubernetes leaves one out.',
    id: /^PersistentVolume(Claim)?\/\S+ (?!create)\S+ spec\.(dataSource(Ref)?\.apiGroup|nodeAffinity|resources\.requests)/,
    sorts: ['cause'],
    real: /^$/,
  },
  {
    because: 'meant',
    inRecordings: true,
    reason: 'No FlowSchema is mandatory, so none has a fixed spec.',
    id: /^create FlowSchema:metadata\.name/,
    sorts: ['accepted'],
    real: /must equal the fixed value/,
  },
  {
    because: 'unmended',
    reason: 'Of a ServiceCIDR, who writes the spec owns nothing of the status, and the reverse.',
    id: /^ServiceCIDR\/\S+ (\w+\/status spec|(create|apply-new) status)/,
    sorts: ['object'],
    where: /^metadata\.managedFields/,
  },
]
