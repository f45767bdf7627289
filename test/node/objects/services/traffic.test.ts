// Which endpoints the requests to a Service prefer, by default and by what its user says.
import { equal } from 'node:assert/strict'
import { managerLabel, projectLabel } from '../../../../node/objects/pods/projects.ts'
import { topologyAnnotation, trafficDistributionOf } from '../../../../node/objects/services/traffic.ts'

const labels = { [managerLabel]: 'shoal', [projectLabel]: 'shop' }

describe('objects / services / traffic', () => {
  it('is the own site for deployed projects alone', () => {
    equal(trafficDistributionOf({ metadata: { labels } }), 'PreferSameZone')
    equal(trafficDistributionOf({ metadata: { labels: { ...labels, [managerLabel]: 'Helm' } } }), undefined)
  })

  it('is what the user says', () => {
    const spec = { trafficDistribution: 'PreferSameNode' }
    equal(trafficDistributionOf({ metadata: { labels }, spec }), 'PreferSameNode')
    equal(trafficDistributionOf({ metadata: { labels, annotations: { [topologyAnnotation]: 'Disabled' } } }), undefined)
  })
})
