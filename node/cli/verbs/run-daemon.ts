// shoal daemon. Alone in its file: a daemon that was killed is held for dead until it speaks again, and the command
// loads nothing else for it.
import { defineVerb } from '../verb.ts'

export const daemonVerb = defineVerb({
  usage: 'daemon',
  summary: 'run the daemon; on a new node it waits for `shoal init` or `shoal join`',
  flags: [],
  takesOptions: true,
  examples: ['shoal daemon --data-dir /var/lib/shoal'],
  run: (context, _args, _flags, options) => context.runDaemon(options, { kind: 'wait' }, () => undefined),
})
