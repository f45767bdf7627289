// Where the edge process starts, which serves Ingress, Gateways and DNS and outlives the daemon. Its arguments are its
// settings as JSON and the hash of its program.
import { allowDistantServers } from '../platform/outside/connect-attempts.ts'
import { keepThreadPoolAwake } from '../platform/thread-pool.ts'

keepThreadPoolAwake()
allowDistantServers()

const [settings = '', identity = ''] = process.argv.slice(2)
void import('./edge.ts').then(({ Edge }) => new Edge(JSON.parse(settings), identity).start())
