// The last copy of a move waits for every container that runs with the volume, and for no other.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { syncBuiltinESMExports } from 'node:module'
import { mock } from 'node:test'
import timers from 'node:timers/promises'
import { stopsPatienceMs } from '../../../../../node/kubelet/volumes/instant/limits.ts'
import { createClient } from '../../../../../node/client/client.ts'
import { awaitStops, type UsersDeps } from '../../../../../node/kubelet/volumes/instant/volume-users.ts'
import { FakeApi } from '../../../../support/api/fake-api.ts'
import { makeContainer } from '../../../../support/kubelet/pod-fixtures.ts'
import { makeClaim, makeUser } from '../../../../support/volumes/volume-fixtures.ts'

const own = { name: 'v', folder: '/volumes/v' }

/** `path`: where this daemon has set up the Pod's volume, if it has. `bound`: the volume of its claim. */
async function isAwaited({
  path = '',
  bound = '',
  isRunning = true,
  api = new FakeApi(),
  hostPath = '',
  persistentName = '',
  folder = own.folder,
}): Promise<boolean> {
  if (bound !== '') api.put('/api/v1/namespaces/default/persistentvolumeclaims', makeClaim({ volumeName: bound }))
  const { metadata, spec } = makeUser('data', 'a')
  const volumes = [
    { name: 'scratch', emptyDir: {} },
    { name: 'host', hostPath: { path: '/srv/shop' } },
    ...(spec?.volumes ?? []),
  ]
  const containers = [{ name: 'app', volumeMounts: [{ name: 'host', mountPath: '/data' }] }]
  const deps: UsersDeps = {
    client: createClient(api),
    runtime: {
      listContainers: async () => [makeContainer({ state: isRunning ? 'running' : 'exited' })],
      containerPid: async () => undefined,
      execSync: () => Promise.reject(new Error('no hook')),
    },
    pods: async () => [{ metadata, spec: { containers, volumes } }],
    ready: () => ({
      get: () => (path === '' ? undefined : { path, plugin: 'local-path', claim: undefined, persistentName }),
    }),
    groupOf: async () => undefined,
  }
  try {
    const volume = hostPath === '' ? { ...own, folder } : { ...own, folder: hostPath, isHostPath: true }
    await awaitStops(deps, volume, AbortSignal.abort())
    return false
  } catch (error) {
    // Only a pause looks at the signal.
    if (error instanceof Error && error.name === 'AbortError') return true
    throw error
  }
}

describe('kubelet / volumes / instant / volume users', () => {
  it('waits for a Pod that has the folder, also one that a new daemon knows only by its claim', async () => {
    deepEqual(await Promise.all([{ path: own.folder }, { bound: 'v' }].map(isAwaited)), [true, true])
  })

  it('waits for none that has stopped or has another volume', async () => {
    for (const pod of [{ bound: 'v', isRunning: false }, { bound: 'v', path: '/volumes/w' }, { bound: 'w' }, {}])
      equal(await isAwaited(pod), false)
  })

  it('waits for a Pod that writes in or above a host folder', async () => {
    const folders = ['/srv', '/srv/shop/uploads', '/srv/shop2']
    deepEqual(await Promise.all(folders.map((hostPath) => isAwaited({ hostPath }))), [true, true, false])
    equal(await isAwaited({ folder: '/srv/shop/volumes/v' }), false)
  })

  it('does not take a volume for unused because the API is away', async () => {
    const api = new FakeApi()
    api.send = () => Promise.reject(new Error('away'))
    await rejects(isAwaited({ api }), /away/)
  })

  it('gives up in time on a Pod that does not stop', async () => {
    let waitedMs = 0
    mock.method(timers, 'setTimeout', async (ms: number) => {
      waitedMs += ms
      ok(waitedMs <= stopsPatienceMs, 'waits too long')
    })
    syncBuiltinESMExports()
    try {
      await rejects(isAwaited({ path: own.folder }), /has not stopped/)
    } finally {
      mock.reset()
      syncBuiltinESMExports()
    }
  })

  it('waits for a Pod that has an imported volume by its claim, also through a link', async () => {
    const pods = [{ bound: 'v' }, { path: '/link', persistentName: 'v' }, { path: '/link', persistentName: 'w' }]
    deepEqual(await Promise.all(pods.map((pod) => isAwaited({ ...pod, hostPath: '/k3s/v' }))), [true, true, false])
  })
})
