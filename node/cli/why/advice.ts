// Fetches the cluster's advice, and makes its lines for the commands that show it.
import { messageOf } from '../../base/errors.ts'
import { type Advice, type Protection, protectionPath } from '../../base/findings/protection.ts'
import type { Client } from '../../client/client.ts'
import { ifOutOfReach } from '../../client/errors.ts'
import { plainLine } from '../pod-words.ts'
import type { CliContext } from '../verb.ts'

/** Undefined if the user may not read it, or the node runs 0.2.0. The daemon is trusted to answer this type. */
export function fetchProtection(client: Client): Promise<Protection | undefined>
export function fetchProtection({ transport }: Client): Promise<unknown> {
  return transport.send({ method: 'GET', path: protectionPath }).catch(ifOutOfReach(undefined))
}

/** The advice about one namespace, or all advice. A failure is only a warning, since advice changes no exit status. */
export async function fetchAdvice({ err }: CliContext, client: Client, namespace?: string): Promise<readonly Advice[]> {
  try {
    const advice = (await fetchProtection(client))?.advice ?? []
    return advice.filter((one) => namespace === undefined || one.namespace === namespace)
  } catch (error) {
    err(`warning: cannot check what is unprotected: ${messageOf(error)}`)
    return []
  }
}

/** The cause and the remedy. */
export const adviceText = ({ cause, remedy }: Advice): string => plainLine(`${cause}. ${remedy}`)

/** A paragraph for the end of a report; nothing without advice. */
export function adviceLines(advice: readonly Advice[] = []): readonly string[] {
  if (advice.length === 0) return []
  const lines = advice.map((one) => `advice: [${one.id}] ${adviceText(one)}`)
  return ['', ...lines, 'advice: to hide one of these, run `shoal dismiss ID`']
}
