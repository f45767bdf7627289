// Which second servers a deployment refuses, and which terminating Pods it waits for.
import { doesNotThrow, equal, ok, rejects, throws } from 'node:assert/strict'
import type { Clock } from '../../../../node/base/clock.ts'
import { createClient } from '../../../../node/client/client.ts'
import type { Conversion, ProjectObject } from '../../../../node/deploy/convert/types.ts'
import { isWorkload } from '../../../../node/deploy/rollout/kinds.ts'
import { lookEveryMs, removalMs } from '../../../../node/deploy/rollout/limits.ts'
import { asJson, podOf } from '../../../../node/deploy/rollout/plan.ts'
import { type Session, sessionOf } from '../../../../node/deploy/rollout/session.ts'
import { awaitFormerWriters, checkOtherDatabases, checkWriters } from '../../../../node/deploy/rollout/single-writer.ts'
import { stopPatch } from '../../../../node/deploy/rollout/stopping.ts'
import { objectIn } from '../../../../node/objects/access.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { converted } from '../../../support/projects/folders.ts'

function project(name: string, mount = '/srv/db:/var/lib/mysql', more = {}): Conversion {
  const deploy = { placement: { constraints: ['node.hostname==a'] }, ...more }
  const { conversion } = converted(
    JSON.stringify({ services: { [name]: { image: 'own', restart: 'always', volumes: [mount], deploy } } }),
  )
  return { ...conversion, objects: conversion.objects.filter(isWorkload) }
}
const both = (one: Conversion, other: Conversion): Conversion => ({
  ...one,
  objects: [...one.objects, ...other.objects],
  workloads: [...one.workloads, ...other.workloads],
})
const withMetadata = ({ objects }: Conversion, more: object): readonly ProjectObject[] =>
  objects.map((object) => ({ ...object, metadata: { ...object.metadata, ...more } }))

/** Its clock moves only by pauses. Without `lists`, every request fails. */
function sessionWith(lists?: { readonly [resource: string]: readonly object[] }): Session {
  const api = new FakeApi()
  api.send = async ({ path }) => {
    if (lists === undefined) throw new Error(`unexpected request for ${path}`)
    return { metadata: {}, items: lists[path.split('/').at(-1) ?? ''] ?? [] }
  }
  let nowMs = 1000
  const clock: Clock = {
    ...systemClock(),
    bootMs: () => nowMs,
    after: (ms, act) => {
      nowMs += ms
      ok(nowMs < 2 * removalMs, 'the wait ends')
      queueMicrotask(act)
      return { cancel: () => {} }
    },
  }
  return sessionOf('shop', { client: createClient(api), clock, say: () => {} })
}

describe('deploy / rollout / single writer', () => {
  const taken = /would run on the same files/
  const [db, pg, web] = [project('db'), project('pg'), project('web', '/srv/www:/www')]
  const onlyPg = { ...pg, inactive: ['db'] }
  const terminating = (of: Conversion, phase = 'Running'): readonly object[] =>
    of.objects.map(podOf).map(({ metadata, spec }) => ({
      metadata: { ...metadata, name: 'old', deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 2 },
      spec,
      status: { phase },
    }))

  it('refuses two servers, unless both are deployed so already', () => {
    const pair = both(db, pg)
    for (const live of [[], db.objects, pg.objects]) throws(() => checkWriters(pair, pair, live), taken)
    doesNotThrow(() => checkWriters(pair, pair, pair.objects))
    doesNotThrow(() => checkWriters(pg, pg, db.objects))
    throws(() => checkWriters(pair, { ...both(web, pg), inactive: ['db'] }, db.objects), taken)
  })

  it('counts a DaemonSet and a stopped service, but no Job and none without replicas', () => {
    const none = project('db', undefined, { replicas: 0 })
    const stopped = db.objects
      .filter(isWorkload)
      .flatMap((object) => withMetadata(none, objectIn(asJson(stopPatch(object)), 'metadata')))
    for (const live of [stopped, project('db', undefined, { mode: 'global' }).objects])
      throws(() => checkWriters(pg, onlyPg, live), taken)
    const jobs = db.objects.map((object): ProjectObject => ({
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: object.metadata,
      spec: { template: podOf(object) },
    }))
    for (const live of [none.objects, jobs]) doesNotThrow(() => checkWriters(pg, onlyPg, live))
  })

  it('lets services share other files only if both are in the compose file', () => {
    const site = project('site', '/srv/www:/www')
    const onlySite = { ...site, inactive: ['web'] }
    throws(() => checkWriters(site, onlySite, web.objects), taken)
    for (const whole of [both(site, web), onlySite]) doesNotThrow(() => checkWriters(whole, onlySite, web.objects))
  })

  it('refuses a database whose folder another namespace has taken', async () => {
    const session = sessionWith({ deployments: withMetadata(db, { namespace: 'other' }) })
    await rejects(checkOtherDatabases(session, both(web, pg), []), taken)
    await checkOtherDatabases(session, pg, pg.objects)
    await checkOtherDatabases(sessionWith({ deployments: db.objects }), pg, [])
    await checkOtherDatabases(sessionWith(), web, [])
  })

  it('gives the Pod of a deleted service its grace period and the time for a removal', async () => {
    const session = sessionWith({ pods: terminating(db) })
    const startMs = session.clock.bootMs()
    await rejects(awaitFormerWriters(session, both(web, pg).objects), /pod\/old/)
    equal(session.clock.bootMs() - startMs, removalMs + 2000 + lookEveryMs)
    await rejects(
      awaitFormerWriters(sessionWith({ pods: terminating(db), deployments: web.objects }), pg.objects),
      /pod\/old/,
    )
  })

  it('waits for no other Pod', async () => {
    for (const pods of [db.objects.map(podOf), terminating(db, 'Failed'), terminating(web)])
      await awaitFormerWriters(sessionWith({ pods }), pg.objects)
    await awaitFormerWriters(sessionWith({ pods: terminating(db), deployments: both(web, db).objects }), pg.objects)
    await awaitFormerWriters(sessionWith(), project('reader', '/srv/db:/db:ro').objects)
  })
})
