// Explanations in the terms of a compose file.
import { deepEqual, equal } from 'node:assert/strict'
import { broken } from '../../../node/base/findings/finding.ts'
import { causeInProject, inProjectTerms, inTermsOf } from '../../../node/deploy/project-words.ts'
import { managerLabel, oneOffLabel, projectLabel } from '../../../node/objects/pods/projects.ts'

describe('deploy / project words', () => {
  it('rewords what the scheduler, the controllers and `shoal why` say', () => {
    const pairs = [
      ['0 of 2 Pods are Ready', '0 of 2 containers are ready'],
      ['It waits for its volume claim data', 'It waits for its volume data'],
      ['The claim goes on from the copy. Pods wait.', 'The volume goes on from the copy. Containers wait.'],
      ['The volume of its claim data lies on the node a', 'The volume data lies on the node a'],
      ['No Node can take it', 'No node can take it'],
      ['Raise resources.limits.memory', 'Raise deploy.resources.limits.memory'],
      ['pods "web-1" is forbidden', 'container "web-1" is forbidden'],
      [
        "1 node(s) didn't match Pod's node affinity/selector. preemption: No victims found for incoming pod.",
        "1 node(s) didn't match deploy.placement.constraints",
      ],
    ] as const
    for (const [line, wanted] of pairs) equal(inProjectTerms(line), wanted)
  })

  it("leaves names, commands and a program's words alone", () => {
    for (const line of [
      'Container claims does not stay up, saying "the claim of this Pod is invalid"',
      'Run `kubectl get Pods`, or stop pod-1 and namespace-2',
    ])
      equal(inProjectTerms(line), line)
  })

  it('rewords only for what `shoal deploy` or `shoal run` made', () => {
    const said = (labels: Record<string, string>): string => inTermsOf({ metadata: { labels } }, 'its Pod')
    equal(said({ [managerLabel]: 'shoal', [projectLabel]: 'shop' }), 'its container')
    equal(said({ [oneOffLabel]: 'web' }), 'its container')
    equal(said({ [managerLabel]: 'Helm', [projectLabel]: 'shop' }), 'its Pod')
  })

  it("names a node's shortage instead of its taint", () => {
    const about = (taint: string) =>
      causeInProject(
        broken('pod-unschedulable', `1 Node has the taint ${taint}, which it does not tolerate`, 'Untaint.'),
      )
    const full = about('node.kubernetes.io/disk-pressure')
    equal(full.cause, '1 node has a disk that is nearly full')
    equal(full.remedy, '`shoal why` without a name says which node, and what to do.')
    equal(about('gpu').remedy, 'Untaint.')
  })

  it("gives Shoal's command where the remedy is kubectl's, and keeps code and severity", () => {
    const found = broken('rollout-stalled', 'Its Pods have stalled', '`kubectl rollout undo` rolls it back.')
    deepEqual(causeInProject(found), {
      ...found,
      cause: 'Its containers have stalled',
      remedy: 'Fix the cause and deploy again, or run `shoal rollback`.',
      figures: [],
    })
  })
})
