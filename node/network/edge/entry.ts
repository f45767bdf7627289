// Where the edge process starts, which serves Ingress, Gateways and DNS and outlives the daemon. Its arguments are its
// settings as JSON and the hash of its program.
import { setFlagsFromString } from 'node:v8'
import { keepThreadPoolAwake } from '../../platform/thread-pool.ts'
import { keepTickShape } from '../../platform/tuning/ticks.ts'

// As in node/main.ts: with unusual flags V8 would compile each of Node's own modules anew.
setFlagsFromString('--memory-protection-keys')
setFlagsFromString('--max-semi-space-size=0')
keepTickShape()
keepThreadPoolAwake()

const [settings = '', identity = ''] = process.argv.slice(2)
void import('./edge.ts').then(({ Edge }) => new Edge(JSON.parse(settings), identity).start())
