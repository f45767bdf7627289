// Which of Docker's data belongs to a new volume, and who still writes to it.
import { deepEqual, equal, throws } from 'node:assert/strict'
import { dockerSource, dockerWriters } from '../../../../node/deploy/data/docker-plan.ts'
import { convert } from '../../../../node/deploy/convert/convert.ts'
import type { DockerContainer, DockerSurvey, NodeSurvey } from '../../../../node/objects/docker/survey.ts'
import { projectOf } from '../../../support/projects/folders.ts'

const survey = (...names: readonly string[]): DockerSurvey => ({
  containers: [],
  volumes: names.map((name) => ({ name, folder: `/volumes/${name}` })),
  boundFolders: [],
})

const container = (project: string, source: string, more: Partial<DockerContainer> = {}): DockerContainer => ({
  name: `${project}-app-1`,
  project,
  service: 'app',
  isRunning: true,
  mounts: [{ target: '/data', source, isWritable: true }],
  ...more,
})

describe('deploy / data / docker plan', () => {
  function titleFor(surveys: readonly NodeSurvey[], volume = '{}', claim = 'db', service = ''): string | undefined {
    const app = `{ image: a, volumes: ["db:/data"], ${service} }`
    const project = projectOf(`{ name: shop, services: { app: ${app} }, volumes: { db: ${volume} } }`)
    return dockerSource(project, convert(project).objects, claim, surveys)?.title
  }
  const on = (node: string, found: DockerSurvey, isGuest = false): NodeSurvey => ({ node, isGuest, survey: found })

  it('takes only the volume that Docker Compose would mount', () => {
    const all = [on('a', survey('db', 'other_db', 'shop_db', 'kept'))]
    equal(titleFor(all), 'the Docker volume shop_db on a')
    equal(titleFor(all, '{ name: kept }', 'kept'), 'the Docker volume kept on a')
    equal(titleFor(all, '{ name: db }'), 'the Docker volume db on a')
    equal(titleFor([on('a', survey('db', 'other_db'))]), undefined)
  })

  it("prefers what the service's own container has at that path", () => {
    const withBind = (project: string): DockerSurvey => ({
      ...survey('shop_db'),
      containers: [container(project, '/srv/data')],
      boundFolders: ['/srv/data'],
    })
    equal(titleFor([on('a', withBind('shop'))]), '/srv/data on a')
    equal(titleFor([on('a', withBind('other'))]), 'the Docker volume shop_db on a')
  })

  it('does not choose between nodes, and believes a guest only if the service names it', () => {
    const pinned = 'deploy: { placement: { constraints: [node.hostname==b] } }'
    const both = [on('a', survey('shop_db')), on('b', survey('shop_db'))]
    throws(() => titleFor(both), /on several nodes: a, b/)
    equal(titleFor(both, '{}', 'db', pinned), 'the Docker volume shop_db on b')
    const guest = [on('b', survey('shop_db'), true)]
    equal(titleFor(guest), undefined)
    equal(titleFor(guest, '{}', 'db', pinned), 'the Docker volume shop_db on b')
  })

  it('counts running containers that can write in the folder, or around it in the same project', () => {
    const containers = [
      container('same', '/srv/data'),
      container('inner', '/srv/data/part'),
      container('shop', '/srv'),
      container('manager', '/srv'),
      container('beside', '/srv/data2'),
      container('stopped', '/srv/data', { isRunning: false }),
      container('reader', '', { mounts: [{ target: '/data', source: '/srv/data', isWritable: false }] }),
    ]
    deepEqual(dockerWriters({ ...survey(), containers }, '/srv/data', 'shop'), [
      'same-app-1',
      'inner-app-1',
      'shop-app-1',
    ])
  })
})
