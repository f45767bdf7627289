// A bound folder that was missing at the first deployment, and has files at a later one.
import { deepEqual, match } from 'node:assert/strict'
import { planDeployment, unusedVolumes } from '../../../../node/deploy/rollout/plan.ts'
import { converted } from '../../../support/projects/folders.ts'

const file = (webMode: string, apiMode: string): string => `services:
  web: { image: one, volumes: ["./dist:/www:${webMode}"] }
  api: { image: one, volumes: ["./dist:/www:${apiMode}"] }`

function later(compose: string) {
  const first = converted(file('rw', 'rw'))
  const live = first.conversion.objects
  const claims = new Set(first.names('PersistentVolumeClaim'))
  return { live, result: converted({ 'compose.yaml': compose, 'dist/index.html': 'page' }, { live, claims }) }
}

describe('deploy / convert / a folder that appears late', () => {
  it('names the mounts that keep it a volume', () => {
    match(later(file('ro', 'rw')).result.warnings.join('\n'), /add :ro to its mount in api to send.*keeps its data/)
  })

  it('is sent as files with :ro, and its volume stays', () => {
    const { live, result } = later(file('ro', 'ro'))
    const sent = result.one('ConfigMap', result.pod('web').volumes?.[0]?.configMap?.name)
    deepEqual(Object.values(sent.data ?? {}), ['page'])
    const view = { wanted: result.conversion.objects, live, inactive: [], rehearsed: new Map() }
    const { obstacles, leaving } = planDeployment(view)
    deepEqual([obstacles, leaving, unusedVolumes(view)], [[], [], ['folder-dist']])
  })
})
