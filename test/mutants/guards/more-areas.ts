// The areas of the code that fences, keeps a rehearsal passive, ends credentials, limits guests or checks a deployment.
// areas.ts has the others, and the rules for both.
import type { Area } from './types.ts'

/** They are part of `areas`. */
export const moreAreas: readonly Area[] = [
  {
    name: 'checks',
    sources: [
      'node/deploy/rollout/successors.ts',
      'node/deploy/operating/writers.ts',
      'node/deploy/operating/one-off-job.ts dataVolumes affinityOf oneOffContainer:guarded oneOffJob:aloneLabel',
    ],
    tests: ['test/node/deploy/{rollout/successors,operating/operating,operating/writers}.test.ts'],
  },
  {
    name: 'revocation',
    sources: ['node/apiserver/team/{credential-records,revocation}.ts'],
    tests: ['test/node/apiserver/team/{credential-records,revocation}.test.ts'],
  },
  {
    name: 'guests',
    sources: [
      'node/daemon/{api-guards,guards}.ts',
      'node/guests/node-trust.ts',
      'node/network/clients/rules.ts clientNodeOf clientRules',
      'node/peer/guests/question-rights.ts',
      'node/peer/guests/guest-desk.ts write:member write:sizeLevel',
      'node/identity/readable-namespaces.ts',
    ],
    tests: [
      'test/node/{daemon/guards,guests/node-trust,network/clients/rules,identity/readable-namespaces}.test.ts',
      'test/node/peer/guests/{guest-desk,question-rights}.test.ts',
    ],
  },
  {
    name: 'rehearsal',
    sources: [
      'node/controllers/{cronjob,job,load-balancer}/controller.ts :ehearsal',
      'node/controllers/manager.ts followRehearsal',
      'node/works/on-demand.ts',
      'node/copies/controller/controller.ts :rehearsal',
      'node/kubelet/pod/starter.ts :isRehearsal',
      'node/kubelet/pod/remote-volumes.ts isRemote remoteVolumeOf',
      'node/control/restoring/review.ts whyNoRehearsal selected:rehearse beforeWriting:ehears',
      'node/control/restoring/takeover.ts setRehearsal',
      'node/objects/returning/rehearsal.ts',
    ],
    tests: [
      'test/node/{controllers/rehearsal,control/restoring/restoring,kubelet/pod/starter}.test.ts',
      'test/node/copies/controller/controller.test.ts',
    ],
  },
  {
    name: 'fences',
    sources: [
      'node/copies/fencing/plan.ts',
      'node/objects/pods/fence.ts',
      'node/kubelet/unique/guard.ts start:bootId held heldNow leased followTie noteEnd',
    ],
    tests: ['test/node/{copies/fencing/plan,objects/pods/fence,kubelet/unique/rules}.test.ts'],
  },
  {
    name: 'limits',
    sources: ['node/{cli/deploying,objects/team}/fixed-allow.ts'],
    tests: ['test/node/objects/team/{allow-lines,fixed-allow}.test.ts', 'test/node/cli/deploying/fixed-allow.test.ts'],
  },
  {
    name: 'retention',
    sources: ['node/backup/policy/{pruning,requests,stored}.ts', 'node/backup/{policy,retention}.ts'],
    tests: ['test/node/backup/{policy/changes,policy/pruning,policy/stored,retention}.test.ts'],
  },
  {
    name: 'databases',
    sources: ['node/deploy/databases/{findings,servers,versions}.ts'],
    tests: ['test/node/deploy/databases/*.test.ts'],
  },
  {
    name: 'clones',
    sources: ['node/backup/projects/{clone-plan,clone-pods,data,room}.ts'],
    tests: ['test/node/backup/projects/{clone-plan,data,room}.test.ts'],
  },
  {
    name: 'volume-delete',
    sources: ['node/cli/verbs/volumes/deleting.ts'],
    tests: ['test/node/cli/verbs/volumes/deleting.test.ts'],
  },
  { name: 'selection', sources: ['node/cli/remote/selection.ts'], tests: ['test/node/cli/remote/selection.test.ts'] },
  {
    name: 'unique-pods',
    sources: ['node/{objects/unique-pods,kubelet/unique/fence}.ts'],
    tests: ['test/node/{objects/unique-pods,kubelet/unique/fence}.test.ts'],
  },
  { name: 'pins', sources: ['node/backup/restoring/pins.ts'], tests: ['test/node/backup/restoring/pins.test.ts'] },
  { name: 'restarts', sources: ['node/programs/model/restarts.ts'], tests: ['test/node/programs/restarts.test.ts'] },
  {
    name: 'outer-names',
    sources: ['node/network/dns/outer-names.ts'],
    tests: ['test/node/network/dns/outer-names.test.ts'],
  },
  { name: 'risks', sources: ['node/objects/team/risks.ts'], tests: ['test/node/objects/team/risks.test.ts'] },
  {
    name: 'forks',
    sources: ['node/control/history/fork-guard.ts'],
    tests: ['test/node/control/history/fork-guard.test.ts'],
  },
]
