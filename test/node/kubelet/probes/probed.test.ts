// What the probes of running containers are given: commands with variables expanded, and the verdicts of the daemon
// before.
import { deepEqual, equal } from 'node:assert/strict'
import { probedContainers } from '../../../../node/kubelet/probes/probed.ts'
import type { Labels } from '../../../../node/kubelet/runtime/types.ts'
import { specNotes } from '../../../../node/kubelet/spec/container-notes.ts'
import { isPodReady } from '../../../../node/objects/pods/lifecycle.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'
import { makeContainer, makePod, named } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / probes / probed', () => {
  const command = ['$(PORT)', '$$(PORT)', '$$', '$(hostname)', '[$(SECRET)]']
  const env = [
    { name: 'PORT', value: '80' },
    { name: 'SECRET', valueFrom: { secretKeyRef: { name: 's', key: 'k' } } },
  ]
  const container = named('main', { env, livenessProbe: { exec: { command } } })
  const commandWith = (annotations: Labels): readonly string[] | undefined =>
    probedContainers(makePod({ containers: [container] }), [makeContainer({ id: 'c', annotations })], 's0').get('c')
      ?.container.livenessProbe?.exec?.command

  it('expands variables in commands as Kubernetes does', () =>
    deepEqual(commandWith(specNotes(makePod(), container)), ['80', '$(PORT)', '$', '$(hostname)', '[]']))
  it('leaves the probes of a container of an earlier release as they were, so that an upgrade fails none', () =>
    deepEqual(commandWith({}), command))

  it('a new daemon takes no Pod out of service before its probes have failed', async () => {
    const bench = new KubeletBench()
    await bench.start()
    try {
      const probe = { exec: { command: ['check'] }, periodSeconds: 1, failureThreshold: 2 }
      await bench.create('web', { containers: [named('main', { startupProbe: probe, readinessProbe: probe })] })
      await bench.ready('web')
      const before = await bench.pod('web')
      const answer = Promise.withResolvers<void>()
      let asked = 0
      bench.runtime.exec = async () => {
        asked++
        await answer.promise
        return { stdout: new Uint8Array(), stderr: new Uint8Array(), exitCode: 1 }
      }
      await bench.restart()
      await bench.until('the first probe', 'web', () => asked > 0)
      equal((await bench.pod('web'))?.metadata.resourceVersion, before?.metadata.resourceVersion)
      answer.resolve()
      await bench.until('it is out', 'web', (pod) => pod !== undefined && !isPodReady(pod), 200)
      equal((await bench.pod('web'))?.status?.containerStatuses?.[0]?.started, true)
    } finally {
      await bench.stop()
    }
  })
})
