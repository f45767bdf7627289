// Which objects an undo touches, and when it touches none. No controllers run here.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { join } from 'node:path'
import { commandFact, sessionFact } from '../../../node/apiserver/verbs/author.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { resources } from '../../../node/resources/registry.ts'
import { Journal } from '../../../node/store/journal/journal.ts'
import { ChangeDesk, type DeskDeps } from '../../../node/undo/desk.ts'
import { administrator, ApiFixture } from '../../support/api/api-fixture.ts'

const maps = '/api/v1/namespaces/default/configmaps'

describe('undo / desk guards', () => {
  let api: ApiFixture
  let journal: Journal
  const transport = (session: string) =>
    api.server.transport({ ...administrator, extra: { [commandFact]: ['kubectl'], [sessionFact]: [session] } })
  const remove = (name: string) => transport('delete').send({ method: 'DELETE', path: `${maps}/${name}` })
  const create = (name: string, metadata = {}) =>
    transport('create').send({ method: 'POST', path: maps, body: { metadata: { name, ...metadata } } })
  const exists = (name: string): boolean =>
    api.agreed.store.get(`/registry/core/configmaps/default/${name}`) !== undefined

  function undo(isDone: boolean, what?: string, more: Partial<DeskDeps> = {}, isForced = false) {
    const desk = new ChangeDesk({
      checkSuccessors: () => Promise.resolve(false),
      name: 'one',
      journal,
      store: api.agreed.store,
      resources,
      clock: systemClock(),
      fresh: async () => {},
      reveal: (row) => row,
      transport,
      ...more,
    })
    return desk.undo({ what, namespace: undefined, sinceMs: undefined }, { isForced, isDone })
  }

  beforeEach(async () => {
    api = await ApiFixture.start()
    journal = new Journal(silentLogger, { directory: join(api.directory, 'journal'), mostBytes: 1 << 24 })
    api.agreed.recorder = journal
  })
  afterEach(() => api.stop())

  it('writes nothing in a dry run, and then only the named object', async () => {
    for (const name of ['a', 'b']) await create(name)
    deepEqual([(await undo(false)).steps.length, exists('a')], [2, true])
    await undo(true, 'configmap/a')
    deepEqual(['a', 'b'].map(exists), [false, true])
  })

  it('writes nothing if a successor could not start, unless it is forced', async () => {
    await create('a')
    const blocked = { checkSuccessors: () => Promise.reject(new Error('cordoned')) }
    await undo(false, undefined, blocked)
    await rejects(undo(true, undefined, blocked), /cordoned/)
    equal(exists('a'), true)
    await undo(true, undefined, blocked, true)
    equal(exists('a'), false)
  })

  it('plans again only after a check of successors', async () => {
    for (const stopsAny of [false, true]) {
      await create('a')
      let plans = 0
      await undo(true, undefined, { fresh: async () => plans++, checkSuccessors: async () => stopsAny })
      equal(plans, stopsAny ? 2 : 1)
    }
  })

  it('writes nothing while an object is still being deleted', async () => {
    await create('a')
    await create('b', { finalizers: ['shoal.test/hold'] })
    for (const name of ['a', 'b']) await remove(name)
    deepEqual([(await undo(true)).going, exists('a')], [['ConfigMap/b'], false])
  })

  it('plans again if more was deleted after it read the journal', async () => {
    for (const name of ['a', 'b']) await create(name)
    await remove('a')
    async function* entries(sinceMs: number) {
      yield* journal.entries(sinceMs)
      if (exists('b')) await remove('b')
    }
    await undo(true, undefined, { journal: { entries, reach: () => journal.reach() } })
    deepEqual(['a', 'b'].map(exists), [true, true])
  })

  it('plans again also if the deletion came with other writes', async () => {
    for (const name of ['a', 'b']) await create(name)
    let plans = 0
    async function* entries(sinceMs: number) {
      const all = []
      for await (const entry of journal.entries(0)) all.push(entry)
      const puts = all.flatMap(({ events }) => events).filter(({ kind }) => kind === 'put')
      for await (const entry of journal.entries(sinceMs)) {
        const isDeletion = entry.events.some(({ kind }) => kind === 'delete')
        yield isDeletion ? { ...entry, events: [...puts, ...entry.events] } : entry
      }
      if (exists('b')) await remove('b')
    }
    await undo(false, undefined, { fresh: async () => plans++, journal: { entries, reach: () => journal.reach() } })
    equal(plans, 2)
  })

  it('does not take an object for new because its earlier state is unreadable', async () => {
    await create('a')
    const created = api.agreed.store.revision()
    await transport('edit').send({
      method: 'PUT',
      path: `${maps}/a`,
      body: { metadata: { name: 'a' }, data: { x: '1' } },
    })
    const { left } = await undo(true, undefined, { reveal: (row) => (row.revision > created ? row : undefined) })
    match(left[0]?.why ?? '', /encrypted under a key/)
    equal(exists('a'), true)
  })

  describe('repeated after it broke off', () => {
    const body = { metadata: { name: 'a' }, data: { revision: '2' } }
    const edit = { method: 'PUT', path: `${maps}/a`, body } as const
    const controller = { name: 'system:kube-controller-manager', groups: administrator.groups }
    const lastChange = async (): Promise<string | undefined> => (await undo(false)).changes[0]?.id
    const conflictsOf = async (id?: string) => (await undo(true, id)).conflicts.map(({ name }) => name)
    let deletion: string | undefined

    beforeEach(async () => {
      for (const name of ['a', 'b']) await create(name)
      for (const name of ['a', 'b']) await remove(name)
      deletion = await lastChange()
      await undo(true, 'configmap/a')
    })

    it('does the rest, although a controller has changed what is back', async () => {
      await api.server.transport(controller).send(edit)
      await create('c')
      deepEqual([await conflictsOf(deletion), exists('b')], [[], true])
    })

    it('reports what a user has changed since', async () => {
      await transport('edit').send(edit)
      deepEqual(await conflictsOf(deletion), ['a'])
    })

    it('reports what the undo of another change has brought back', async () => {
      await transport('edit').send(edit)
      await transport('second delete').send({ method: 'DELETE', path: `${maps}/a` })
      await undo(true)
      deepEqual(await conflictsOf(deletion), ['a'])
    })
  })

  it('deletes no namespace into which somebody has put an object since', async () => {
    const post = (session: string, path: string) =>
      transport(session).send({ method: 'POST', path, body: { metadata: { name: 'shop' } } })
    await post('first', '/api/v1/namespaces')
    await post('second', '/api/v1/namespaces/shop/configmaps')
    const { steps, conflicts } = await undo(true, 'namespace/shop')
    deepEqual(steps, [])
    match(conflicts[0]?.why ?? '', /changed something in it/)
  })

  it('does not take an object for the namespace of the same name', async () => {
    await create('default')
    await transport('other').send({ method: 'POST', path: maps, body: { metadata: { name: 'b' } } })
    await undo(true, 'configmap/default')
    equal(exists('default'), false)
  })
})
