// The peer thread's entry. The thread of the log is started first of all, so that it loads beside the half a thousand modules
// of this one: a daemon that was killed must be back before it counts as dead.
import { keepInterfaces } from '../../platform/kernel/interfaces.ts'
import { limitGarbage } from '../../platform/memory/garbage-limit.ts'
import { allowDistantServers } from '../../platform/outside/connect-attempts.ts'
import { comeFirst } from '../../platform/priority.ts'
import { startLogWriter } from '../../store/log/writer-thread.ts'

// Others count on this peer by what its thread says, and on what its log has synced.
comeFirst()
// libp2p asks for them, and whoever waits for the kernel is silent meanwhile.
keepInterfaces()
const logWriter = startLogWriter()
limitGarbage()
allowDistantServers()
void import('./run-peer.ts').then(({ runPeer }) => runPeer(logWriter))
