// The verbs of `shoal notify`, with their help. What they do is loaded when one runs.
import { usingClient } from '../kube-client.ts'
import { clusterFlags } from '../remote/flags.ts'
import { defineVerb, jsonFlag, type Verb } from '../verb.ts'
import { notifyAddFlags } from './flags.ts'

const commands = (): Promise<typeof import('./receivers.ts')> => import('./receivers.ts')

/** In the order of the help. */
export const notifyVerbs: readonly Verb[] = [
  defineVerb({
    usage: 'notify add <url>',
    summary:
      'report persistent problems to ntfy, mail, Slack, Discord or a webhook; - reads the URL from standard input',
    changes: true,
    flags: notifyAddFlags,
    examples: [
      'shoal notify add https://ntfy.sh/my-secret-topic',
      'shoal notify add smtp://user:password@mail.example.org --to you@example.org',
      'shoal notify add https://monitor.example.org/ping/1234 --every 1m',
    ],
    run: usingClient(async (call) => (await commands()).add(call)),
  }),
  defineVerb({
    usage: 'notify list',
    summary: 'list the receivers and their delivery status',
    flags: [jsonFlag, ...clusterFlags],
    examples: ['shoal notify list'],
    run: usingClient(async (call) => (await commands()).list(call)),
  }),
  defineVerb({
    usage: 'notify test [name]',
    summary: 'send a test message to one receiver or to all',
    flags: clusterFlags,
    examples: ['shoal notify test'],
    run: usingClient(async (call) => (await commands()).test(call)),
  }),
  defineVerb({
    usage: 'notify silence <duration> [name]',
    summary: 'pause messages to one receiver or to all; `off` resumes them',
    changes: true,
    flags: clusterFlags,
    examples: ['shoal notify silence 2h', 'shoal notify silence off'],
    run: usingClient(async (call) => (await commands()).silence(call)),
  }),
  defineVerb({
    usage: 'notify remove <name>',
    summary: 'remove a receiver',
    changes: true,
    destroys: true,
    flags: clusterFlags,
    examples: ['shoal notify remove ntfy'],
    run: usingClient(async (call) => (await commands()).remove(call)),
  }),
]
