// What the control socket answers to a fresh daemon.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { type ControlRoutes } from '../../../node/control/control-server.ts'
import { fieldOf } from '../../../node/base/control.ts'
import { freshRoutes } from '../../../node/control/fresh-routes.ts'
import { alreadyMember, memberStarts, notAMember } from '../../../node/control/errors.ts'
import { ask } from '../../support/cli/control-call.ts'

describe('control / fresh routes', () => {
  const done: string[] = []
  const routes = (state: 'fresh' | 'joining'): ControlRoutes =>
    freshRoutes({ name: 'ant', state, waitsFor: undefined, found: () => Promise.resolve(void done.push('found')), join: (invitation) => Promise.resolve(void done.push(`join ${invitation}`)) })

  it('founds and joins, and tells its state', async () => {
    deepEqual(await ask(routes('fresh'), 'GET /state'), { state: 'fresh', name: 'ant', pid: process.pid })
    deepEqual(await ask(routes('fresh'), 'POST /init'), { state: 'member', name: 'ant', pid: process.pid })
    await ask(routes('fresh'), 'POST /join', { body: { invitation: 'shoal1.x' } })
    deepEqual(done, ['found', 'join shoal1.x'])
  })

  it('refuses a second step while one runs, and what only members know', async () => {
    await rejects(ask(routes('joining'), 'POST /init'), alreadyMember.is)
    await rejects(ask(routes('joining'), 'POST /join'), alreadyMember.is)
    for (const route of ['GET /status', 'GET /kubeconfig', 'GET /tokens', 'POST /tokens', 'POST /undo']) {
      await rejects(ask(routes('fresh'), route), notAMember.is)
      await rejects(ask(routes('joining'), route), memberStarts.is)
    }
  })

  it('a body of any shape - fields are read from objects only', () => {
    equal(fieldOf({ uses: 2 }, 'uses'), 2)
    for (const body of [undefined, null, 'uses', 7]) equal(fieldOf(body, 'uses'), undefined)
  })
})
