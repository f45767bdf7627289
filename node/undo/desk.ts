// Answers what was changed, and takes it back: reads the journal of this peer, compares with the state as it is, and
// has the plan carried out through the API. Everything is read anew with each question, since questions are rare and
// the journal is long.
import { randomUUID } from 'node:crypto'
import { timestamp } from '../base/clock.ts'
import type { Clock } from '../base/clock.ts'
import type { ChangesView, ChangeView, FieldChange, UndoLeft, UndoStep, UndoView } from '../base/control.ts'
import { socketCaller } from '../base/control.ts'
import { messageOf } from '../base/errors.ts'
import type { Transport } from '../client/types.ts'
import { mapField, objectsIn, stringIn, withFields } from '../objects/access.ts'
import type { JsonObject } from '../objects/json.ts'
import { copiesNamespace } from '../copies/api.ts'
import type { ResourceDefinition } from '../resources/types.ts'
import type { JournalEntry } from '../store/journal/entry.ts'
import type { Journal } from '../store/journal/journal.ts'
import type { StateReader, StoredValue } from '../store/types.ts'
import { noJournal, noSuchKind, undoBrokeOff } from './errors.ts'
import { causeSpanMs, plansMost } from './limits.ts'
import { journalStatus } from './journal-status.ts'
import { act } from './acting.ts'
import type { VolumeWorld } from './claim-data.ts'
import { Changes, type Change } from './groups.ts'
import { KindTable, placeOf } from './kinds.ts'
import { selectShown, selectUndone, type Selection, type Wish } from './selecting.ts'
import { programOf, shownChange, shownComeback, shownFields, shownLeft, shownStep } from './showing.ts'
import { statesOf, together, type StatesByKey, type StoredStates } from './states.ts'
import { changedFields, planUndo, type ObjectStates, type UndoPlan } from './undo-plan.ts'
import { withoutSecondServers } from './writers.ts'

export interface DeskDeps {
  readonly name: string
  readonly journal: Pick<Journal, 'entries' | 'reach'>
  /** As the API shows it. */
  readonly store: StateReader
  readonly resources: readonly ResourceDefinition[]
  /** A row of the past as the API would have shown it; undefined if nobody can read it any more. */
  readonly reveal: (row: StoredValue) => StoredValue | undefined
  /** Resolves once the state here shows every write that was acknowledged before. */
  readonly fresh: () => Promise<unknown>
  /** The API for an administrator, whose writes belong together by `session`. */
  readonly transport: (session: string, user: string) => Transport
  readonly clock: Clock
  /** Throws if the plan stops a service whose successor could not start. Returns whether it stops any. */
  readonly checkSuccessors: (plan: UndoPlan) => Promise<boolean>
}

const definitions = '/registry/apiextensions.k8s.io/customresourcedefinitions/'
const volumes = '/registry/core/persistentvolumes/'
const claims = '/registry/core/persistentvolumeclaims/'
const workloadsAndPods = ['apps/deployments', 'apps/daemonsets', 'apps/statefulsets', 'core/pods']

/** The past as far as one question needs it. */
interface Look {
  readonly changes: Changes
  readonly kinds: KindTable
  /** By key: each volume as it was when it was deleted last, whichever change that was. */
  readonly deletedVolumes: ReadonlyMap<string, StoredValue>
  /** The last entry that was read. */
  readonly end: Pick<JournalEntry, 'timeMs' | 'revision'>
}

/** A plan, with what it was made of. */
interface Planned {
  readonly plan: UndoPlan
  readonly selection: Selection
  readonly kinds: KindTable
  readonly lost: readonly UndoLeft[]
  readonly isThere: (uid: string) => boolean
}

export class ChangeDesk {
  readonly #deps: DeskDeps

  constructor(deps: DeskDeps) {
    this.#deps = deps
  }

  /** What was changed. With one change or object named, also which fields. */
  async list(wish: Wish, withCluster: boolean): Promise<ChangesView> {
    const { journal, name } = this.#deps
    const { changes, kinds } = await this.#look((wish.sinceMs ?? 0) - causeSpanMs)
    const { changes: shown, wants } = selectShown(changes.all, wish, kinds, withCluster, this.#deps.clock.wallMs())
    const states = wish.what === undefined ? undefined : await statesOf(journal, shown, wants)
    const views = shown.map((change): ChangeView => {
      const own = states?.get(change)
      return shownChange(change, kinds, wants, own === undefined ? undefined : (key) => this.#fieldsOf(key, own, kinds))
    })
    const missed = changes.missed
      .filter(({ toMs }) => toMs >= (wish.sinceMs ?? 0))
      .map(({ fromMs, toMs }) => ({ from: timestamp(fromMs), to: timestamp(toMs) }))
    return { peer: name, journal: journalStatus(journal.reach()), missed, changes: views }
  }

  /** What would be done, and with `isDone` what was done. */
  async undo(
    wish: Wish,
    {
      isForced,
      isDone,
      user = socketCaller.name,
    }: { readonly isForced: boolean; readonly isDone: boolean; readonly user?: string | undefined },
  ): Promise<UndoView> {
    const first = await this.#plan(wish, isForced)
    const wasChecked = isDone && !isForced && (await this.#deps.checkSuccessors(first.plan))
    // A pull may take minutes, in which objects change.
    const { plan, selection, kinds, lost, isThere } = wasChecked === true ? await this.#plan(wish, isForced) : first
    const steps =
      isDone && plan.going.length === 0 ? await this.#act(plan, selection, kinds, isThere, user) : shownPlan(plan)
    return {
      changes: selection.changes.map((change) => shownChange(change, kinds, selection.wants)),
      steps,
      conflicts: plan.conflicts.map(({ object, why }) => shownLeft(object, why)),
      left: [...plan.left.flatMap(({ object, why }) => (why === undefined ? [] : [shownLeft(object, why)])), ...lost],
      going: plan.going.map((object) => `${stringIn(object, 'kind')}/${stringIn(object, 'metadata', 'name')}`),
    }
  }

  /**
   * The journal is read before the state. What was deleted in between is in neither, so then the plan is made again.
   */
  async #plan(wish: Wish, isForced: boolean, attempt = 1): Promise<Planned> {
    const look = await this.#look(0)
    const { changes, kinds } = look
    const selection = selectUndone(changes.all, wish, kinds, this.#deps.clock.wallMs())
    const { states, lost } = await this.#statesNow(selection, changes.all, kinds)
    const isThere = this.#ownersOf(states, kinds)
    const whole = planUndo(states, { isThere, ...this.#volumeWorld(look) }, isForced)
    const plan = withoutSecondServers(whole, () => this.#workloadsAndPods(kinds))
    const isStale = plan.going.length === 0 && attempt < plansMost && (await this.#hasDeletedSince(look.end))
    return isStale ? this.#plan(wish, isForced, attempt + 1) : { plan, selection, kinds, lost, isThere }
  }

  async #hasDeletedSince({ timeMs, revision }: Look['end']): Promise<boolean> {
    for await (const entry of this.#deps.journal.entries(timeMs)) {
      if (entry.revision > revision && entry.events.some(({ kind }) => kind === 'delete')) return true
    }
    return false
  }

  async #look(sinceMs: number): Promise<Look> {
    const { name, journal, store, resources, reveal, fresh } = this.#deps
    if (journal.reach().mostBytes === 0) throw noJournal.make({ name })
    await fresh()
    const kinds = new KindTable(resources)
    const read = (row: StoredValue): JsonObject | undefined => {
      const plain = reveal(row)
      return plain === undefined ? undefined : kinds.read(plain)
    }
    const changes = new Changes(read)
    const deletedVolumes = new Map<string, StoredValue>()
    let end: Look['end'] = { timeMs: 0, revision: 0 }
    for await (const entry of journal.entries(sinceMs)) {
      // Of a kind that was deleted since, only the past knows the names.
      for (const event of entry.events)
        for (const row of [event.previous, event.kind === 'put' ? event.value : undefined])
          if (row?.key.startsWith(definitions) === true) kinds.define(kinds.read(row))
      for (const { kind, previous } of entry.events)
        if (kind === 'delete' && previous?.key.startsWith(volumes) === true) deletedVolumes.set(previous.key, previous)
      changes.add(entry)
      end = entry
    }
    for (const row of store.range(definitions).items) kinds.define(kinds.read(row))
    return { changes, kinds, deletedVolumes, end }
  }

  #volumeWorld({ kinds, deletedVolumes }: Look): VolumeWorld {
    return {
      volume: (name) => this.#now(volumes + encodeURIComponent(name), kinds),
      deletedVolume: (name) => this.#past(deletedVolumes.get(volumes + encodeURIComponent(name)), kinds),
      node: (name) => this.#now(`/registry/core/nodes/${encodeURIComponent(name)}`, kinds),
      secret: (name) => this.#now(`/registry/core/secrets/${copiesNamespace}/${encodeURIComponent(name)}`, kinds),
      nowMs: this.#deps.clock.wallMs(),
    }
  }

  /**
   * An object as it was before the changes. A claim that they deleted has its newest volume: it may have got that
   * between them.
   */
  #before(key: string, { before, after, last }: StoredStates, kinds: KindTable): JsonObject | undefined {
    const object = this.#past(before, kinds)
    if (object === undefined || after !== undefined || !key.startsWith(claims)) return object
    const volumeName = stringIn(this.#past(last, kinds), 'spec', 'volumeName')
    return volumeName === '' ? object : mapField(object, 'spec', (spec) => withFields(spec, { volumeName }))
  }

  #now(key: string, kinds: KindTable): JsonObject | undefined {
    const row = this.#deps.store.get(key)
    return row === undefined ? undefined : kinds.read(row)
  }

  #workloadsAndPods(kinds: KindTable): readonly JsonObject[] {
    const rows = workloadsAndPods.flatMap((resource) => this.#deps.store.range(`/registry/${resource}/`).items)
    return rows.map((row) => kinds.read(row))
  }

  #past(row: StoredValue | undefined, kinds: KindTable): JsonObject | undefined {
    const plain = row === undefined ? undefined : this.#deps.reveal(row)
    return plain === undefined ? undefined : kinds.read(plain)
  }

  #fieldsOf(key: string, states: StatesByKey, kinds: KindTable): readonly FieldChange[] | undefined {
    const { before, after } = states.get(key) ?? {}
    const object = before === undefined ? undefined : this.#past(after, kinds)
    return object === undefined
      ? undefined
      : shownFields(object, changedFields(this.#past(before, kinds), object, kinds.of(placeOf(key)).shape))
  }

  async #statesNow(
    { changes, wants, object }: Selection,
    all: readonly Change[],
    kinds: KindTable,
  ): Promise<{ readonly states: readonly ObjectStates[]; readonly lost: readonly UndoLeft[] }> {
    const stored = together(await statesOf(this.#deps.journal, changes, wants))
    const states = new Map(
      [...stored].map(([key, own]): [string, ObjectStates] => {
        return [
          key,
          {
            before: this.#before(key, own, kinds),
            after: this.#past(own.after, kinds),
            now: this.#now(key, kinds),
            shape: kinds.of(placeOf(key)).shape,
            ...this.#since(key, changes, all),
          },
        ]
      }),
    )
    const lost = [...stored].flatMap(([key, { before }]) => {
      if (before === undefined || states.get(key)?.before !== undefined) return []
      states.delete(key)
      const { namespace, name } = placeOf(key)
      return [
        {
          kind: kinds.of(placeOf(key)).kind,
          namespace,
          name,
          why: 'it was encrypted under a key that the cluster has replaced twice since',
        },
      ]
    })
    return { lost, states: object === undefined ? [...states.values()] : withWhatFollowed(object, states) }
  }

  /** Who has changed the object since, or something in it. */
  #since(key: string, changes: readonly Change[], all: readonly Change[]): Pick<ObjectStates, 'since' | 'isUndone'> {
    const { group, resource, name } = placeOf(key)
    const isNamespace = group === '' && resource === 'namespaces'
    const last = changes.at(-1)
    const authored = all
      .slice(last === undefined ? 0 : all.indexOf(last) + 1)
      .filter((change) => change.by !== undefined && !changes.includes(change))
    const later = authored.findLast(
      (change) =>
        change.touches(key) ||
        (isNamespace &&
          change.objects.some(
            (one) => one.verb !== 'deleted' && one.verb !== 'passing' && placeOf(one.key).namespace === name,
          )),
    )
    if (later?.by === undefined) return {}
    const { by, id, lastMs } = later
    const what = later.touches(key) ? 'it' : 'something in it'
    const lastSession = authored.findLast((change) => change.touches(key))?.by?.session ?? ''
    return {
      since: `${by.user} (${programOf(by)}) changed ${what} at ${timestamp(lastMs)}, change ${id}`,
      isUndone: lastSession.startsWith(sessionPrefix(changes)),
    }
  }

  /** Whether an owner of one of these objects is there, by the uid that it had. */
  #ownersOf(states: readonly ObjectStates[], kinds: KindTable): (uid: string) => boolean {
    const there = new Set(
      states.flatMap(({ before }) =>
        objectsIn(before, 'metadata', 'ownerReferences').map((owner) => {
          const key = kinds.keyOf({
            apiVersion: stringIn(owner, 'apiVersion'),
            kind: stringIn(owner, 'kind'),
            name: stringIn(owner, 'name'),
            namespace: stringIn(before, 'metadata', 'namespace'),
          })
          return key === undefined ? '' : stringIn(this.#now(key, kinds), 'metadata', 'uid')
        }),
      ),
    )
    return (uid) => uid !== '' && there.has(uid)
  }

  async #act(
    plan: UndoPlan,
    { changes }: Selection,
    kinds: KindTable,
    isThere: (uid: string) => boolean,
    user: string,
  ): Promise<readonly UndoStep[]> {
    const { transport, clock } = this.#deps
    const pathOf = (object: JsonObject): string => {
      const path = kinds.pathOf(object)
      if (path === undefined) throw noSuchKind.make({ word: stringIn(object, 'kind') })
      return path
    }
    const done: UndoStep[] = []
    const session = sessionPrefix(changes) + randomUUID()
    try {
      await act(plan, { transport: transport(session, user), clock, pathOf, isThere }, done)
    } catch (error) {
      const all = plan.returns.length + plan.revisions.length + plan.removals.length
      throw undoBrokeOff.make(
        { done: done.length, all, changes: changes.map(({ id }) => id), reason: messageOf(error) },
        error,
      )
    }
    return done
  }
}

/** Begins the session of each undo of these changes, so that a repeated one knows the writes of those before it. */
function sessionPrefix(changes: readonly Change[]): string {
  return `undo:${changes.at(0)?.id}-${changes.at(-1)?.id}:`
}

/** An object with what went because of it: everything in a namespace, everything that it owned. */
function withWhatFollowed(key: string, states: ReadonlyMap<string, ObjectStates>): readonly ObjectStates[] {
  const state = states.get(key)
  if (state === undefined) return []
  const { group, resource, name } = placeOf(key)
  if (state.after !== undefined) return [state]
  const isNamespace = group === '' && resource === 'namespaces'
  const uids = new Set([stringIn(state.before, 'metadata', 'uid')])
  const taken = new Set([key])
  for (let before = 0; before < taken.size;) {
    before = taken.size
    for (const [other, { before: object }] of states) {
      const isOwned = objectsIn(object, 'metadata', 'ownerReferences').some((owner) => uids.has(stringIn(owner, 'uid')))
      const isItsVolume = uids.has(stringIn(object, 'spec', 'claimRef', 'uid'))
      if (taken.has(other) || !(isOwned || isItsVolume || (isNamespace && placeOf(other).namespace === name))) continue
      taken.add(other)
      uids.add(stringIn(object, 'metadata', 'uid'))
    }
  }
  return [...states].flatMap(([other, one]) => (taken.has(other) ? [one] : []))
}

const shownPlan = (plan: UndoPlan): readonly UndoStep[] => [
  ...plan.returns.map(shownComeback),
  ...plan.revisions.map(({ object, fields }) => shownStep('change', object, { fields: shownFields(object, fields) })),
  ...plan.removals.map((object) => shownStep('delete', object)),
]
