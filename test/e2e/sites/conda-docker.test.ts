// Runs small projects under Docker Compose and under Shoal, and compares what their containers see. Each case either
// shows the same under both, or the deployment names the difference with file and line. `-g NAME` selects cases.
import { equal, notEqual, ok } from 'node:assert/strict'
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { Slots } from '../../../node/base/slots.ts'
import { TestCommand } from '../../support/cli/command.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { type Case, images, writeCase } from '../../support/docker/case.ts'
import { type DockerDaemon, startDockerDaemon } from '../../support/docker/daemon.ts'
import {
  type Engine,
  type Observation,
  observe,
  underDocker,
  underShoal,
  withDaemon,
} from '../../support/docker/engines.ts'
import { fileCases } from '../../support/docker/file-cases.ts'
import { homeCases } from '../../support/docker/home-cases.ts'
import { lifecycleCases } from '../../support/docker/lifecycle-cases.ts'
import { networkCases } from '../../support/docker/network-cases.ts'
import { processCases } from '../../support/docker/process-cases.ts'
import { sidecarCases } from '../../support/docker/sidecar-cases.ts'

const cases = Object.entries({
  ...networkCases,
  ...fileCases,
  ...homeCases,
  ...lifecycleCases,
  ...processCases,
  ...sidecarCases,
})

/** A case mostly waits, so several run side by side. */
const casesAtOnce = 4
/** How far the others may get ahead of a slow case. */
const casesAhead = 12

/** Observes the project in the folder, while the one `beside` it runs. */
async function observeBeside(
  project: Case,
  folder: string,
  engineAt: (folder: string) => Engine,
): Promise<Observation> {
  if (project.beside === undefined) return observe(project, engineAt(folder))
  writeCase(`${folder}-beside`, project.beside)
  const other = engineAt(`${folder}-beside`)
  try {
    const { isUp, said } = await other.up()
    ok(isUp, said)
    return await observe(project, engineAt(folder))
  } finally {
    await other.down()
  }
}

describe('e2e / sites / the same project under Docker Compose and Shoal', function () {
  this.timeout(600_000)
  // A folder under /tmp cannot become a volume.
  const folder = mkdtempSync('/var/tmp/shoal-docker-')
  const command = new TestCommand()
  const started = new Map<string, Promise<PromiseSettledResult<void>[]>>()
  const slots = new Slots(casesAtOnce)
  let cluster: TestCluster
  let daemon: DockerDaemon

  before(async () => {
    daemon = await startDockerDaemon(folder)
    cluster = await TestCluster.up('--peers', '1')
    await cluster.favourPods()
    symlinkSync(join(cluster.home, 'images'), join(folder, 'images'))
    for (const name of ['busybox', 'nginx'])
      await withDaemon(daemon, ['docker', 'load', '--input', join(cluster.home, 'images', `${name}.tar`)])
    for (const [name, instructions] of Object.entries(images))
      await withDaemon(daemon, ['docker', 'build', '--tag', name, '-'], `FROM busybox\n${instructions}\n`)
  })
  after(async () => {
    await Promise.all(started.values())
    await Promise.all([daemon?.stop(), cluster?.purge(), command.end()])
    rmSync(folder, { recursive: true, force: true })
  })

  async function compare(name: string, project: Case): Promise<void> {
    // Containers under Docker write to bound files, so each side has a copy.
    const [forDocker, forShoal] = [join(folder, 'docker', name), join(folder, 'shoal', name)]
    writeCase(forDocker, project)
    const lines = writeCase(forShoal, project)
    const environment = { ...daemon.environment, KUBECONFIG: cluster.kubeconfig, SHOAL_BUILDER: 'docker' }
    const inDocker = (at: string): Engine => underDocker(daemon, at)
    const inShoal = (at: string): Engine => underShoal(cluster, { ...command.context, environment }, at, project.flags)
    const [docker, shoal] = await Promise.all([
      observeBeside(project, forDocker, inDocker),
      observeBeside(project, forShoal, inShoal),
    ])
    const { sees, difference } = project
    const both = `Docker: ${docker.sees}\nShoal: ${shoal.sees}`
    equal(docker.sees, sees, `${both}\n${docker.said}`)
    equal(shoal.sees, difference?.sees ?? sees, `${both}\n${shoal.said}`)
    if (difference === undefined) return
    notEqual(shoal.sees, docker.sees)
    const message = shoal.said.split('\n').find((line) => line.includes(difference.says)) ?? ''
    const line = lines[Number(/compose\.yaml:(\d+):/.exec(message)?.[1]) - 1]
    ok(line?.includes(difference.at), `"${difference.says}" points to "${line}" in:\n${shoal.said}`)
  }

  let finished = 0
  for (const [index, [name, { difference }]] of cases.entries()) {
    it(`${name}: ${difference === undefined ? 'the same' : 'named at deployment'}`, async () => {
      // Later cases start early only while none has been left out by -g.
      const count = index > 0 && index === finished ? casesAhead : 1
      for (const [next, project] of cases.slice(index, index + count))
        if (!started.has(next)) started.set(next, Promise.allSettled([slots.run(() => compare(next, project))]))
      const [result] = (await started.get(name)) ?? []
      finished++
      if (result?.status !== 'fulfilled') throw result?.reason
    })
  }
})
