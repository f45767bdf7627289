// What a command says of Pods that do not run: the cause, what to do, and the end of the log.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { createClient } from '../../../node/client/client.ts'
import { ApiError } from '../../../node/client/errors.ts'
import { wordsOfPods } from '../../../node/cli/pod-words.ts'

describe('cli / words of Pods', () => {
  const event = (uid: string, second: number, reason: string, message: string): object => ({
    metadata: { name: `${uid}.${second}` },
    involvedObject: { uid },
    reason,
    message,
    lastTimestamp: `2026-01-01T00:00:0${second}Z`,
  })
  const client = createClient({
    send: ({ path, query }) => {
      // Of a program that logs JSON, and of one that has said nothing before it crashed.
      if (path === '/api/v1/namespaces/default/pods/web-1/log' && query?.['timestamps'] === 'true')
        return Promise.resolve(
          query['previous'] === 'true'
            ? '2026-01-01T00:00:00Z {"level":"error"}\n2026-01-01T00:00:01Z nginx: version `GLIBC_2.38\' not found\n'
            : {},
        )
      if (path === '/api/v1/namespaces/default/events' && query?.['fieldSelector'] === 'involvedObject.uid=web-4') {
        return Promise.resolve({
          metadata: {},
          items: [
            event('web-4', 5, 'FailedMount', 'secret "new" not found'),
            event('web-4', 2, 'FailedMount', 'secret "old" not found'),
          ],
        })
      }
      if (path === '/api/v1/namespaces/default/events') return Promise.resolve({ metadata: {}, items: [] })
      return Promise.reject(
        new ApiError({
          kind: 'Status',
          apiVersion: 'v1',
          metadata: {},
          status: 'Failure',
          reason: 'BadRequest',
          code: 400,
        }),
      )
    },
    watch: () => {
      throw new Error('nothing is watched')
    },
  })
  const pod = (name: string, status: object, nodeName?: string) => ({
    metadata: { name, namespace: 'default', uid: name },
    spec: { containers: [], ...(nodeName === undefined ? {} : { nodeName }) },
    status,
  })

  it('tells why each is not Ready, what to do, and the end of its log', async () => {
    const crashed = {
      name: 'nginx',
      ready: false,
      restartCount: 3,
      image: '',
      imageID: '',
      state: { waiting: { reason: 'CrashLoopBackOff', message: 'back-off 40s' } },
      lastState: { terminated: { exitCode: 1 } },
    }
    const words = await wordsOfPods(client, [
      pod('web-1', { phase: 'Running', containerStatuses: [crashed] }, 'peer-1'),
      pod('web-2', {
        phase: 'Pending',
        conditions: [{ type: 'PodScheduled', status: 'False', message: 'no Node has room' }],
      }),
      pod('web-3', { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }, 'peer-2'),
      pod(
        'web-4',
        { phase: 'Pending', containerStatuses: [{ ...crashed, state: { waiting: { reason: 'ContainerCreating' } } }] },
        'peer-2',
      ),
    ])
    deepEqual(words.split('\n'), [
      'web-1 on peer-1:',
      '  Container nginx does not stay up: it ended with status 1, and was started again 3 times',
      '    Its log says more.',
      '    Its log ends:',
      '      {"level":"error"}',
      "      nginx: version `GLIBC_2.38' not found",
      'web-2 on no Node:',
      '  No Node can take it: no Node has room',
      'web-4 on peer-2:',
      '  Its containers cannot be prepared: secret "new" not found',
      '    Provide what is missing; the Pod then starts by itself.',
    ])
  })

  it('hides no failure of the way to the cluster', async () => {
    const silent = createClient({
      send: () => Promise.reject(new Error('nobody answers')),
      watch: () => {
        throw new Error('nothing is watched')
      },
    })
    await rejects(wordsOfPods(silent, [pod('web-1', { phase: 'Pending' }, 'peer-1')]), /nobody answers/)
  })

  it('says so when there is none', async () => equal(await wordsOfPods(client, []), 'there is no Pod'))
})
