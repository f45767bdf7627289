// The verb that hides advice, shows it again, and lists what is hidden.
import { dismissal } from '../../base/findings/protection.ts'
import { badArgument, requestRefused } from '../errors.ts'
import { usingClient } from '../kube-client.ts'
import { clusterFlags } from '../remote/flags.ts'
import { defineVerb } from '../verb.ts'
import { adviceText, fetchProtection } from './advice.ts'

/** `shoal dismiss`. */
export const dismissVerb = defineVerb({
  usage: 'dismiss [id]',
  summary: 'hide advice that you do not want to follow, or list the hidden advice',
  flags: [['--undo', 'show the advice again'], ...clusterFlags],
  examples: ['shoal dismiss backup.cache', 'shoal dismiss no-receiver --undo', 'shoal dismiss'],
  run: usingClient(async ({ client, args: [id], flags, context: { out } }) => {
    const protection = await fetchProtection(client)
    if (protection === undefined)
      throw requestRefused.make({ message: 'advice needs an administrator, and a cluster newer than 0.2.0' })
    const { advice, dismissed } = protection
    const isUndo = flags.undo === true
    if (id === undefined && !isUndo) {
      out(dismissed.map((one) => `[${one.id}] ${adviceText(one)}`).join('\n') || 'No advice is dismissed.')
      return 0
    }
    const chosen = [...advice, ...dismissed].find((one) => one.id === id)
    if (chosen === undefined)
      throw badArgument.make({ argument: id ?? '--undo', expected: 'an ID that `shoal why` or `shoal dismiss` lists' })
    await client.transport.send(dismissal(isUndo ? { ...chosen, items: [] } : chosen))
    out(isUndo ? `${id} is shown again.` : `Dismissed ${id}. To show it again: shoal dismiss ${id} --undo`)
    return 0
  }),
})
