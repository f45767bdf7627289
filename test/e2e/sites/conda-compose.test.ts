// The two outside judges of `shoal deploy`: Docker Compose reads each sample as Shoal does, and a real kube-apiserver
// takes its objects.
import { deepEqual, equal } from 'node:assert/strict'
import { imageProject, readProject } from '../../../node/deploy/compose/project.ts'
import { convert } from '../../../node/deploy/convert/convert.ts'
import { condaProgram } from '../../support/conda.ts'
import { projectFolder, projectOf } from '../../support/projects/folders.ts'
import { askOracle, summaryOf } from '../../support/projects/oracle.ts'
import { type RealServer, startRealServer } from '../../support/projects/real-server.ts'
import { invalidSamples, samples } from '../../support/projects/samples.ts'

describe('e2e / compose / as Docker Compose reads it', function () {
  this.timeout(300_000)

  for (const [name, { files, options }] of Object.entries(samples)) {
    it(name, () => {
      const all = { folder: projectFolder(files), environment: {}, ...options }
      deepEqual(summaryOf(readProject(all)), askOracle(condaProgram('docker-compose'), all))
    })
  }

  it('refuses what Shoal calls a mistake', () => {
    const oracle = condaProgram('docker-compose')
    for (const [files, message] of invalidSamples)
      equal(typeof askOracle(oracle, { folder: projectFolder(files), environment: {} }), 'string', message)
  })
})

describe('e2e / compose / as Kubernetes takes it', function () {
  this.timeout(300_000)
  let server: RealServer
  before(async () => {
    server = await startRealServer()
  })
  after(() => server?.end())

  for (const [name, { files, options }] of Object.entries(samples)) {
    it(name, async () => deepEqual(await server.objections(convert(projectOf(files, options)).objects), []))
  }

  it('an image with a host', async () => {
    const { objects } = convert(imageProject('ghcr.io/acme/shop:2'), {
      hosts: ['shop.example.org'],
      port: 3000,
      environment: { A: 'b' },
    })
    deepEqual(await server.objections(objects), [])
  })

  it('objects to what is wrong', async () => {
    const { objects } = convert(imageProject('nginx'))
    const objections = await server.objections(
      objects.map((object) => (object.kind === 'Deployment' ? { ...object, misspelt: true } : object)),
    )
    equal(objections.length, 1)
  })
})
