// Whether the page is live. A peer that is switched off closes no connection, so a watch alone would go on showing the past as if it
// were the present. Therefore the peer is asked every few seconds, and when it answers again everything is read anew.
import { useEffect, useState } from 'preact/hooks'
import { read, Refused } from './api.ts'
import { reopenCollections } from './collection.ts'
import type { PeersView } from './objects.ts'

const beatMs = 4_000
/** No answer within this time is silence. */
const patienceMs = 3_000
/** So many other dashboards are offered. */
const othersMost = 8

/** Machines that hold the state are trusted with a session; guests and witnesses, which say themselves where they are, are not. */
const trusted = new Set(['leader', 'voter', 'learner', 'mirror'])

/** Dashboards of the live peers but the one that was asked, which may be reached here by an address that it does not know. */
const othersOf = ({ peers }: PeersView): readonly string[] =>
  peers.flatMap(({ apiServer = '', state, pid, role }) => (trusted.has(role) && state === 'alive' && apiServer !== '' && pid === undefined ? [`${apiServer}/dashboard/`] : []))

/** Undefined while the peer answers; else where other dashboards are. */
export function useSilence(): readonly string[] | undefined {
  const [silence, set] = useState<readonly string[] | undefined>(undefined)
  useEffect(() => {
    let isSilent = false
    // Asked for while there is an answer. Who may not see the peers does without.
    let others: readonly string[] = []
    read<PeersView>('/shoal/peers').then((view) => { others = othersOf(view).slice(0, othersMost) }, () => undefined)
    const beat = async (): Promise<void> => {
      const wasSilent = isSilent
      isSilent = await read('/dashboard/session', AbortSignal.timeout(patienceMs)).then(() => false, (error: unknown) => !(error instanceof Refused))
      if (wasSilent && !isSilent) reopenCollections()
      if (wasSilent !== isSilent) set(isSilent ? others : undefined)
    }
    // A page in the background is asked for when somebody looks at it again.
    const timer = setInterval(() => { if (!document.hidden) void beat() }, beatMs)
    return () => clearInterval(timer)
  }, [])
  return silence
}
