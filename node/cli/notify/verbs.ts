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
    summary: 'send lasting problems to ntfy, mail, Slack, Discord or a webhook; with - the URL is read from stdin',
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
    summary: 'the receivers of notifications, and whether they work',
    flags: [jsonFlag, ...clusterFlags],
    examples: ['shoal notify list'],
    run: usingClient(async (call) => (await commands()).list(call)),
  }),
  defineVerb({
    usage: 'notify test [name]',
    summary: 'have the cluster send a test message to one receiver, or to all',
    flags: clusterFlags,
    examples: ['shoal notify test'],
    run: usingClient(async (call) => (await commands()).test(call)),
  }),
  defineVerb({
    usage: 'notify silence <duration> [name]',
    summary: 'send no messages for a time, to one receiver or to all; `off` ends the silence',
    changes: true,
    flags: clusterFlags,
    examples: ['shoal notify silence 2h', 'shoal notify silence off'],
    run: usingClient(async (call) => (await commands()).silence(call)),
  }),
  defineVerb({
    usage: 'notify remove <name>',
    summary: 'remove a receiver of notifications',
    changes: true,
    flags: clusterFlags,
    examples: ['shoal notify remove ntfy'],
    run: usingClient(async (call) => (await commands()).remove(call)),
  }),
]
