// A dependency that holds an action back is required, so that a daemon which forgets it does not compile. This finds
// optional dependencies whose names sound like one. Each must be listed, with the reason why its absence is safe.
import { deepEqual } from 'node:assert/strict'
import { sources } from './sources.ts'

const soundsLikeGuard = new RegExp(
  '^(is|may|must)|admit|authori[sz]|check(?!er)|credential|featureLevel|fenc|freezer|guard|handOver|judge|' +
    '(?<!re)lease|(?<![bc])lock|refus|rehears|review|revo[ck]|trust|verif',
  'i',
)

const safeWhenAbsent: { readonly [reason: string]: readonly string[] } = {
  'its absence refuses more': [
    'node/apiserver/api-server.ts isFollower',
    'node/kubelet/server/reviewed-access.ts machineRefusal',
    'node/kubelet/types.ts machineRefusal',
    'node/network/network.ts isTrustedMember',
    'node/peer/joining/removal.ts isPartial',
    'node/peer/recovery/recovery.ts isChosen',
  ],
  'it changes only when, or how fast, something is done': [
    'node/base/work-queue.ts isUrgent',
    'node/client/event-recorder.ts isInBurst',
    'node/kubelet/images/images.ts isDiskShort',
    'node/kubelet/pod/status-writer.ts lease',
    'node/kubelet/probes/handlers.ts freezer',
    'node/peer/guests/guest-table.ts isShort',
    'node/peer/wire/lane.ts isOverloaded',
  ],
  'it only reports a refusal that happens anyway': [
    'node/kubelet/volumes/csi/storage.ts refuse',
    'node/kubelet/volumes/csi/volumes.ts refuse',
  ],
}

/** The optional members of the interfaces `...Deps` and `...Parts` that sound like guards. */
function optionalGuards(code: string): readonly string[] {
  const bodies = [...code.matchAll(/^(?:export )?interface \w*(?:Deps|Parts)\b[^{]*\{\n(.*?)^\}/gms)]
  const members = bodies.flatMap(([, body = '']) => [...body.matchAll(/^ {2}(?:readonly )?(\w+)\?[:(]/gm)])
  return members.map(([, name = '']) => name).filter((name) => soundsLikeGuard.test(name))
}

describe('tidy / required guards', () => {
  it('finds an optional guard', () => {
    const code = 'interface SweepDeps {\n  readonly rehearsal?: () => boolean\n  readonly logger?: Logger\n}\n'
    deepEqual(optionalGuards(code), ['rehearsal'])
  })

  it('no guard is optional, unless its absence is safe', () => {
    const found = sources(['node']).flatMap(({ path, code }) => optionalGuards(code).map((name) => `${path} ${name}`))
    deepEqual(found.toSorted(), Object.values(safeWhenAbsent).flat().toSorted())
  })
})
