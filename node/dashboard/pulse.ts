// Whether the page is live. A peer that is switched off closes no connection, so a watch alone would go on showing the past as if it
// were the present. Therefore the peer is asked every few seconds, and when it answers again everything is read anew.
import { useEffect, useState } from 'preact/hooks'
import { ageWithoutQuorum, read } from './api.ts'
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

/** Why the page is not live, if it is not. */
export interface Pulse {
  /** Undefined while the peer answers; else where other dashboards are. */
  readonly silence: readonly string[] | undefined
  /** Undefined unless the peer says that it has no quorum; then the age of what it shows. */
  readonly staleMs: number | undefined
}

/** Asks the peer every few seconds. */
export function usePulse(): Pulse {
  const [staleMs, setStaleMs] = useState<number | undefined>(undefined)
  const [silence, set] = useState<readonly string[] | undefined>(undefined)
  useEffect(() => {
    let isSilent = false
    // Asked for while there is an answer. Who may not see the peers does without.
    let others: readonly string[] = []
    read<PeersView>('/shoal/peers').then((view) => { others = othersOf(view).slice(0, othersMost) }, () => undefined)
    const askAge = (): Promise<void> => ageWithoutQuorum(AbortSignal.timeout(patienceMs)).then(setStaleMs)
    // While the page loads, a late answer is no silence; the first beat decides that.
    askAge().catch(() => undefined)
    const beat = async (): Promise<void> => {
      const wasSilent = isSilent
      isSilent = await askAge().then(() => false, () => true)
      if (wasSilent && !isSilent) reopenCollections()
      if (wasSilent !== isSilent) set(isSilent ? others : undefined)
    }
    // A page in the background is asked for when somebody looks at it again.
    const timer = setInterval(() => { if (!document.hidden) void beat() }, beatMs)
    return () => clearInterval(timer)
  }, [])
  return { silence, staleMs: silence === undefined ? staleMs : undefined }
}
