// A port of the node can be taken once.
// Source: Kubernetes reference, scheduling plugins, NodePorts.
import { hostPorts, portsConflict } from '../../objects/pods/host-ports.ts'
import { type Plugin, reject } from '../types.ts'
import { rejectionTexts } from '../../objects/scheduling/rejections.ts'

export const nodePorts: Plugin = {
  name: 'NodePorts', weight: 0,
  prepare: (pod) => {
    const wanted = hostPorts(pod)
    if (wanted.length === 0) return {}
    const taken = reject(rejectionTexts.hostPorts, true)
    return { filter: () => (state) => (portsConflict(wanted, state.hostPorts) ? taken : undefined) }
  },
}
