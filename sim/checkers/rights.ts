// What a liar changes of the agreed state: what is its own, and nothing else under whatever name.
import type { PeerId } from '../../protocol/base/ids.ts'
import { levelsPrefix } from '../../protocol/state/rows.ts'
import { forgedPrefix } from '../liar.ts'
import { demand } from '../violation.ts'
import type { Watcher } from '../watcher.ts'

export function liarsRights(liar: PeerId): Watcher {
  return {
    applied(peer, _entry, { command, events }) {
      for (const event of events) {
        const { key } = event.kind === 'put' ? event.value : event.previous
        const isForged = key.startsWith(forgedPrefix) || (command?.proposal.peer === liar && !key.endsWith(`/${liar}`))
        demand(!isForged, 'rights', () => `${peer} applied what ${liar} made up: ${event.kind} ${key}`)
        // Only the liar writes its level, so this write shows under whose name its proposals are agreed.
        const author = command?.proposal.peer
        if (event.kind !== 'put' || key !== levelsPrefix + liar) continue
        demand(author === liar, 'rights', () => `${peer} applied a proposal of ${liar} in the name of ${author}`)
      }
    },
  }
}
