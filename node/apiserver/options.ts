// The options of the API server, declared once: flags, environment, file and manual follow from them.
import type { OptionSpec } from '../base/options.ts'

export const apiServerOptions = {
  apiPort: {
    name: 'api-port', type: 'integer', default: 6443, unit: 'port', least: 0, most: 65535,
    help: 'The TCP port of the Kubernetes API on this node; 0 picks a free port. Kubeconfigs contain it, so use the same port on all nodes.',
  },
  defaultTolerationSeconds: {
    name: 'default-toleration-seconds', type: 'integer', default: 0, unit: 's', least: 0, most: 86_400,
    help: 'How long Pods stay on a dead node before they are replaced, unless they set their own toleration. Kubernetes uses 300. Raise it to keep Pods in place during short outages. A node that is running but not ready is tolerated for at least 300 s.',
  },
} as const satisfies { readonly [key: string]: OptionSpec }
