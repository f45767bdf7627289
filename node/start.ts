// The process edge: arguments, environment, signals and exit codes. It knows the command and the daemon, and hands the
// one to the other; everything else starts from there. main.ts runs it.
import { fileURLToPath } from 'node:url'
import { processEnvironment } from './config/read.ts'
import type { PeerThread } from './daemon/peer-thread.ts'
import { allowDistantServers } from './platform/outside/connect-attempts.ts'
import { keepThreadPoolAwake } from './platform/thread-pool.ts'

keepThreadPoolAwake()
allowDistantServers()
const environment = processEnvironment()

// Whoever reads our output may stop reading: `shoal status | head` is no failure.
process.stdout.on('error', (error: NodeJS.ErrnoException) => process.exit(error.code === 'EPIPE' ? 0 : 74))

const startPeerThread = async (): Promise<PeerThread> => new (await import('./daemon/peer-thread.ts')).PeerThread()

async function start(): Promise<void> {
  // A daemon that comes back is held for dead until its peer thread speaks, so that one begins to load before the
  // command does.
  const early = process.argv[2] === 'daemon' ? await startPeerThread() : undefined

  const { defaultHome, runCli } = await import('./cli/program.ts')
  const { settingSpecs } = await import('./daemon/settings.ts')
  const status = await runCli(process.argv.slice(2), {
    out: (line) => process.stdout.write(`${line}\n`),
    err: (line) => process.stderr.write(`${line}\n`),
    isWatched: process.stderr.isTTY,
    nameCluster: (description) => void process.stderr.write(`Cluster: ${description}\n`),
    home: defaultHome(environment),
    node: process.execPath,
    main: fileURLToPath(new URL('main.ts', import.meta.url)),
    environment,
    options: Object.values(settingSpecs),
    runDaemon: async (flags, first, started) => {
      const peerThread = early ?? (await startPeerThread())
      try {
        const { runDaemon } = await import('./daemon.ts')
        return await runDaemon(flags, environment, first, started, peerThread)
      } finally {
        // It would keep the process, also of a daemon that could not start.
        await peerThread.end()
      }
    },
  })
  await early?.end()
  process.exitCode = status
}

// Not awaited: a script, as which the linked daemon runs, cannot.
void start()
