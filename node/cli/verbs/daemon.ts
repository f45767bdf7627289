// The verbs that run something in this process until it is stopped: the daemon with its first step, and the two inner processes
// of `shoal up`.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { daemonOptions } from '../../config/options.ts'
import type { Requests } from '../../control/handlers.ts'
import { controlRoutes } from '../../control/routes.ts'
import { comeFirst } from '../../platform/priority.ts'
import { controlRequest } from '../control-client.ts'
import { badArgument, daemonUnreachable } from '../errors.ts'
import { invitationOf, joinThrough } from '../joining.ts'
import { runRelay } from '../machines/relay.ts'
import type { YardConfig } from '../machines/layout.ts'
import { Yard } from '../machines/yard.ts'
import { serviceAnswers } from '../service.ts'
import { type CliContext, defineVerb, type FirstStep, type GivenOptions } from '../verb.ts'

const memberTimeoutMs = 120_000

type FoundingField = keyof Requests['init']['body']

/** Options that are of the cluster and not of the daemon, and their fields in the request: a daemon that runs already takes them. */
const foundingFields: Record<string, FoundingField> = { overlay: 'overlay', 'pod-range': 'podRange', 'service-range': 'serviceRange', 'node-ports': 'nodePorts', 'tunnel-range': 'tunnelRange' }

/** What to do after the first peer. */
const afterInit = [
  'This machine is the first node of a new cluster. To continue:',
  '  shoal token create              # an invitation; then, on each further machine: shoal join <invitation>',
  '  shoal kubeconfig > ~/.kube/config',
  '  shoal status',
]

/** Becomes a member: through the daemon that runs here (a service), or as the daemon itself. */
async function become(context: CliContext, options: GivenOptions, first: Exclude<FirstStep, { readonly kind: 'wait' }>, words: readonly string[]): Promise<number> {
  const say = (): void => {
    for (const line of words) context.out(line)
  }
  const { [daemonOptions.dataDirectory.name]: directory, ...others } = options
  const socket = join(directory ?? daemonOptions.dataDirectory.default, 'shoal.sock')
  const runs = (): Promise<boolean> => answers(socket)
  if ((await runs()) || (directory === undefined && (await serviceAnswers(socket, runs)))) {
    const founding = first.kind === 'init' ? Object.entries(foundingFields).filter(([flag]) => options[flag] !== undefined) : []
    const given = Object.keys(others).find((flag) => !founding.some(([own]) => own === flag))
    const body: { [Field in FoundingField]?: string | undefined } = {}
    for (const [flag, field] of founding) body[field] = options[flag]
    if (given !== undefined) throw badArgument.make({ argument: `--${given}`, expected: 'this option to be set on the daemon, which is already running (edit /etc/default/shoal, then run `systemctl restart shoal`)' })
    if (first.kind === 'join') await joinThrough(socket, first.invitation, (why) => context.out(`waiting: ${why}`))
    else await controlRequest(socket, controlRoutes.init.request({ body, timeoutMs: memberTimeoutMs }))
    say()
    return 0
  }
  return context.runDaemon(options, first, say)
}

/** Whether a daemon listens there. One that is short of processor time is slow to say so; without any the socket refuses at once. */
async function answers(socket: string): Promise<boolean> {
  try {
    await controlRequest(socket, controlRoutes.state.request({ timeoutMs: memberTimeoutMs }))
    return true
  } catch (error) {
    if (daemonUnreachable.is(error)) return false
    throw error
  }
}

export const initVerb = defineVerb({
  usage: 'init',
  summary: 'create a cluster with this machine as its first node; runs the daemon if none is running',
  flags: [],
  takesOptions: true,
  examples: ['shoal init', 'shoal init --name alpha --address alpha.example.org', 'shoal init --overlay vxlan --pod-range 172.20.0.0/16'],
  run: (context, _args, _flags, options) => become(context, options, { kind: 'init' }, afterInit),
})

export const joinVerb = defineVerb({
  usage: 'join <invitation...>',
  summary: 'join a cluster with an invitation from `shoal token create`; runs the daemon if none is running',
  flags: [],
  takesOptions: true,
  examples: ['shoal join shoal1.…', 'shoal join shoal1.… --name beta', 'shoal join - < mail.txt'],
  run: async (context, parts, _flags, options) => become(context, options, { kind: 'join', invitation: await invitationOf(parts.join(' ')) }, ['This machine is a node of the cluster. `shoal status` shows all of them.']),
})

const forever = (): Promise<number> => new Promise(() => undefined)

export const yardVerb = defineVerb({
  usage: 'yard <config>',
  summary: 'run the first process in the namespaces of `shoal up`',
  flags: [],
  examples: [],
  hidden: true,
  run: async (_context, [file]) => {
    // Every request from the host to a peer goes through this process. Machines that it starts step back again.
    comeFirst()
    // What `up` wrote a moment ago.
    await new Yard(JSON.parse(readFileSync(file, 'utf8')) as YardConfig).start()
    return forever()
  },
})

export const relayVerb = defineVerb({
  usage: 'relay <home> <port>',
  summary: 'forward a local port to the API server of a running node',
  flags: [],
  examples: [],
  hidden: true,
  run: async (_context, [home, port]) => {
    await runRelay(home, Number(port))
    return forever()
  },
})
