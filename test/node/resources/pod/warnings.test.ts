// What is said of valid Pods and templates, and that nothing is said of those that Shoal makes itself.
import { deepEqual, match } from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { loadAll } from 'js-yaml'
import { objectIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { pods } from '../../../../node/resources/pod/pod.ts'
import { daemonSets } from '../../../../node/resources/workloads/daemon-set.ts'
import { deployments } from '../../../../node/resources/workloads/deployment.ts'
import { horizontalPodAutoscalers } from '../../../../node/resources/workloads/horizontal-pod-autoscaler.ts'
import { jobs } from '../../../../node/resources/workloads/job.ts'
import { statefulSets } from '../../../../node/resources/workloads/stateful-set.ts'
import { judged } from '../../../support/api/judged.ts'
import { Converted, projectOf } from '../../../support/projects/folders.ts'
import { samples } from '../../../support/projects/samples.ts'

const said = (spec: JsonObject, container: JsonObject = {}): readonly string[] =>
  judged(pods, {
    metadata: { name: 'p', namespace: 'n' },
    spec: { containers: [{ name: 'c', image: 'i', ...container }], ...spec },
  }).warnings

const asJson = (objects: readonly unknown[]): readonly JsonObject[] => JSON.parse(JSON.stringify(objects))

/** The faults and warnings of an object that makes Pods. */
function findings(object: JsonObject): readonly string[] {
  const kind = [pods, deployments, daemonSets, statefulSets, jobs, horizontalPodAutoscalers].find(
    (one) => one.kind === object.kind,
  )
  if (kind === undefined) return []
  const { faults, warnings } = judged(kind, {
    ...object,
    metadata: { namespace: 'n', ...objectIn(object, 'metadata') },
  })
  return [...faults, ...warnings]
}

describe('resources / pod / warnings', () => {
  it('tells of a variable that is named twice, a fraction of a byte and an old label', () => {
    const container = {
      env: [
        { name: 'A', value: '1' },
        { name: 'A', value: '2' },
      ],
      resources: { requests: { memory: '100m' } },
    }
    deepEqual(said({ nodeSelector: { 'beta.kubernetes.io/os': 'linux' } }, container), [
      'spec.nodeSelector[beta.kubernetes.io/os]: deprecated since v1.14; use "kubernetes.io/os" instead',
      'spec.containers[0].resources.requests[memory]: fractional byte value "100m" is invalid, must be an integer',
      'spec.containers[0].env[1]: hides previous definition of "A", which may be dropped when using apply',
    ])
  })

  it('tells of what no kubelet of Shoal does', () => {
    match(
      said({ volumes: [{ name: 'v', fc: { wwids: ['a'] } }] }).join(),
      /^spec\.volumes\[0\]\.fc is not supported in Shoal/,
    )
    match(
      said({}, { resources: { limits: { memory: '1Gi', 'hugepages-2Mi': '2Mi' } } }).join(),
      /hugepages-2Mi\] is not supported in Shoal/,
    )
    match(
      said({ securityContext: { seLinuxChangePolicy: 'Recursive' } }).join(),
      /^spec\.securityContext\.seLinuxChangePolicy has no effect in Shoal/,
    )
  })

  it('has nothing to say of what `shoal deploy` makes', () => {
    for (const [name, { files, options }] of Object.entries(samples)) {
      deepEqual(asJson(new Converted(projectOf(files, options)).conversion.objects).flatMap(findings), [], name)
    }
  })

  it('has nothing to say of the examples', () => {
    for (const file of globSync('docs/examples/**/*.yaml')) {
      deepEqual(asJson(loadAll(readFileSync(file, 'utf8'))).flatMap(findings), [], file)
    }
  })
})
