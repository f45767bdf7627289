// The verbs of `shoal notify`, with their help. What they do is loaded when one runs.
import { clusterFlags, withClient } from '../kube-client.ts'
import type { Verb } from '../verb.ts'

function running(action: 'add' | 'list' | 'test' | 'remove' | 'silence'): Verb['run'] {
  return async (context, args, flags, lists = {}) => {
    const actions = await import('./receivers.ts')
    return withClient(context, flags, (client) => actions[action]({ client, args, flags, lists, out: context.out }))
  }
}

/** In the order of the help. */
export const notifyVerbs: readonly Verb[] = [
  {
    usage: 'notify add <url>',
    summary: 'send lasting problems to ntfy, mail, Slack, Discord or a webhook; with - the URL is read from stdin',
    changes: true,
    flags: [
      ['--type <type>', 'ntfy, mail, slack, discord, webhook or ping (default: by the URL, else webhook)'],
      ['--name <name>', 'of the receiver (default: its type)'],
      ['--to <address>', 'recipient of mail; can be repeated'],
      ['--from <address>', 'sender of mail (default: the user name if it is an address, else the first recipient)'],
      ['--every <duration>', 'ping the URL at this interval instead of sending messages (default for a ping: 1m)'],
      ['--ca <file>', "CA certificates to trust for this server, in place of the node's"],
      ...clusterFlags,
    ],
    examples: [
      'shoal notify add https://ntfy.sh/my-secret-topic',
      'shoal notify add smtp://user:password@mail.example.org --to you@example.org',
      'shoal notify add https://monitor.example.org/ping/1234 --every 1m',
    ],
    run: running('add'),
  },
  {
    usage: 'notify list',
    summary: 'the receivers of notifications, and whether they work',
    flags: [['--json', 'as JSON'], ...clusterFlags],
    examples: ['shoal notify list'],
    run: running('list'),
  },
  {
    usage: 'notify test [name]',
    summary: 'have the cluster send a test message to one receiver, or to all',
    flags: clusterFlags,
    examples: ['shoal notify test'],
    run: running('test'),
  },
  {
    usage: 'notify silence <duration> [name]',
    summary: 'send no messages for a time, to one receiver or to all; `off` ends the silence',
    changes: true,
    flags: clusterFlags,
    examples: ['shoal notify silence 2h', 'shoal notify silence off'],
    run: running('silence'),
  },
  {
    usage: 'notify remove <name>',
    summary: 'remove a receiver of notifications',
    changes: true,
    flags: clusterFlags,
    examples: ['shoal notify remove ntfy'],
    run: running('remove'),
  },
]
