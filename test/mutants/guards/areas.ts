// The files that are mutated, and the tests that must notice it. Each survivor costs a run of all tests that cover it,
// so only quick tests belong here: none that start a cluster, restic or kubectl.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { moreAreas } from './more-areas.ts'
import { instrument, type Mutant } from './operators.ts'
import { root } from './sandbox.ts'
import type { Area } from './types.ts'

/** The code that deletes, replaces or vouches for users' data, or lets somebody in. */
export const areas: readonly Area[] = [
  {
    name: 'copies',
    sources: [
      'node/copies/rounds/{inventory,marks,records,rollback,round,thinning,upkeep}.ts',
      'node/copies/controller/{sweep-plan,sweeper}.ts',
      'node/copies/filling/{changes,filler,unpacking}.ts',
      'node/copies/holding/{desk,guest-rights}.ts',
      'node/copies/model/{copies,expiry,last-copies,rollback}.ts',
      'node/objects/volumes/replacement.ts isToBeFilled',
      'node/copies/repository/rest-paths.ts',
      'node/copies/repository/rest-server.ts verified',
      'node/kubelet/volumes/instant/volume-users.ts standsFor usersOf awaitStops',
    ],
    tests: [
      'test/node/copies/rounds/{marks,records,retired,rollback,round-guards,sending,thinning}.test.ts',
      'test/node/copies/controller/{plan,sweeper}.test.ts',
      'test/node/kubelet/volumes/instant/volume-users.test.ts',
      'test/node/copies/{filling/*,holding/rights,model/answers,model/copies,model/last-copies}.test.ts',
    ],
  },
  { name: 'containerd', sources: ['node/containerd/plan.ts'], tests: ['test/node/containerd/plan.test.ts'] },
  {
    name: 'dns',
    sources: [
      'node/public-dns/{record-plan,zone-sync,providers/lexicon-calls,providers/read-back}.ts',
      'node/public-dns/publisher.ts publish:alarm keepAlarm inEachZone:isVerified inEachZone:RecordsChanged',
      'node/public-dns/store.ts constructor announceWrite',
      'node/public-dns/host-plan.ts leftAlone entryOf planHosts',
      'node/public-dns/model/settings.ts isAllowed isAssigned',
    ],
    tests: ['test/node/public-dns/{formats,lexicon-calls,plans,publisher,read-back}.test.ts'],
  },
  {
    name: 'uninstall',
    sources: ['node/cli/uninstalling/{plan,removal}.ts', 'node/cli/verbs/uninstalling/uninstall.ts'],
    tests: ['test/node/cli/uninstalling/plan.test.ts', 'test/integration/guards/uninstall.sandboxed.ts'],
    machine: 'empty',
  },
  {
    name: 'rollback',
    sources: ['node/deploy/history/{plan,rollback}.ts'],
    tests: ['test/node/deploy/history/{plan,rollback}.test.ts', 'test/node/cli/deploying/databases.test.ts'],
  },
  {
    name: 'log-archive',
    sources: [
      'node/kubelet/logs/{archive,keeper,record,retention}.ts',
      'node/kubelet/logs/history.ts isWanted :isWanted(',
    ],
    tests: ['test/node/kubelet/logs/{keeper,retention}.test.ts'],
  },
  {
    name: 'moves',
    sources: [
      'node/copies/replacing/{automatic,loss,move,plan,pod-plan,recovery,replacer,steps,volume-plan}.ts',
      'node/controllers/persistent-volume/volume-plan.ts',
      'node/controllers/persistent-volume/act.ts isClaimThere',
      'node/kubelet/volumes/reclaimer.ts isToReclaim',
    ],
    tests: [
      'test/node/copies/replacing/{automatic,giving-up,loss,plan,replacer,volume-plan}.test.ts',
      'test/node/controllers/persistent-volume/volume-plan.test.ts',
      'test/node/kubelet/volumes/reclaimer.test.ts',
    ],
  },
  {
    name: 'leaving',
    sources: ['node/control/drain/obstacles.ts writableHostPaths budgetObstacles'],
    tests: ['test/node/control/drain/steps.test.ts'],
  },
  {
    name: 'backup',
    sources: [
      'node/backup/places/{image-lists,marks,read-back,rollback,thinning}.ts',
      'node/backup/images/{blobs,named}.ts',
      'node/backup/state/{earlier,history,saving-volumes,tidying}.ts',
      'node/backup/volumes/saving.ts',
      'node/backup/restic/place-files.ts',
    ],
    tests: [
      'test/node/backup/images/guards.test.ts',
      'test/node/backup/places/{guards,thinning}.test.ts',
      'test/node/backup/policy/pruning.test.ts',
      'test/node/backup/state/{earlier,history,saving-volumes,tidying}.test.ts',
    ],
  },
  {
    name: 'restore',
    sources: [
      'node/backup/file/{reader,sealing}.ts',
      'node/backup/restoring/{data,plan,staying,volumes}.ts',
      'node/backup/state/{finding-data,restoring-data}.ts',
      'node/backup/state/restoring.ts restoreBackup run checkData isWanted',
      'node/backup/file/images.ts',
    ],
    tests: [
      'test/node/backup/file/{damage,sealing}.test.ts',
      'test/node/backup/restoring/*.test.ts',
      'test/node/backup/state/{consent,finding-data,restoring-data}.test.ts',
    ],
  },
  {
    name: 'undo',
    sources: [
      'node/undo/{acting,claim-data,selecting,undo-plan,writers}.ts',
      'node/kubelet/volumes/kept/{kept-folders,notes,plan,replaced}.ts',
    ],
    tests: [
      'test/node/undo/{acting,claim-plan,selecting,undo-plan,wishes,writers}.test.ts',
      'test/node/kubelet/volumes/kept/kept-folders.test.ts',
    ],
  },
  {
    name: 'projects',
    sources: [
      'node/deploy/rollout/{pruning,undeploy}.ts',
      'node/deploy/rollout/plan.ts hasEnded clash handingOver planOf planDeployment earlierOf planGoingBack',
      'node/deploy/rollout/annotations.ts addedAnnotations checkAnnotations',
      'node/deploy/rollout/importing.ts unfilledClaims mountsClaim mountsFolder planImports',
      'node/deploy/rollout/kinds.ts isVolume projectOf',
      'node/deploy/rollout/ownership.ts checkNamespace readOwn',
      'node/deploy/rollout/writing.ts needsReplacing writeOrReplace remove',
    ],
    tests: ['test/node/deploy/rollout/{annotations,pruning}.test.ts'],
  },
  {
    name: 'writers',
    sources: ['node/deploy/rollout/single-writer.ts', 'node/objects/volumes/writers.ts'],
    tests: ['test/node/deploy/rollout/single-writer.test.ts', 'test/node/objects/volumes/writers.test.ts'],
  },
  {
    name: 'images',
    sources: [
      'node/images/keeper.ts namedOf handOver lookAfter',
      'node/images/named.ts',
      'node/kubelet/images/uploaded.ts collect renew',
      'node/kubelet/images/{pull-rights,removal}.ts',
    ],
    tests: [
      'test/node/images/{keeper,named,named-pages}.test.ts',
      'test/node/kubelet/images/{guards,pull-rights,removal}.test.ts',
    ],
  },
  {
    name: 'authentication',
    sources: [
      'node/identity/{authentication,sessions,tokens}.ts',
      'node/identity/oidc/token-user.ts',
      'node/apiserver/team/{authenticator,kubeconfigs}.ts',
      'node/apiserver/dashboard/{codes,session}.ts',
    ],
    tests: [
      'test/node/identity/{sessions,token-guards,tokens}.test.ts',
      'test/node/identity/oidc/token-user.test.ts',
      'test/node/apiserver/team/authenticator.test.ts',
      'test/node/apiserver/dashboard/{codes,session}.test.ts',
    ],
  },
  {
    name: 'authorization',
    sources: [
      'node/identity/{deeds,rbac}.ts',
      'node/apiserver/access/{authorizing,node-authorizing}.ts',
      'node/apiserver/admission/{node-restriction,rbac-escalation}.ts',
      'node/copies/admission/{guest-volumes,key-access,replace-requests}.ts',
      'node/apiserver/commands/{gate,routes}.ts',
      'node/apiserver/http/impersonation.ts',
      'node/kubelet/server/{access,reviewed-access}.ts',
    ],
    tests: [
      'test/node/identity/{deeds,rbac,rbac-rules}.test.ts',
      'test/node/apiserver/access/{node-authorizing,node-rights}.test.ts',
      'test/node/apiserver/admission/{node-restriction,privileges}.test.ts',
      'test/node/copies/admission/guest-volumes.test.ts',
      'test/node/apiserver/commands/clearance.test.ts',
      'test/node/apiserver/http/impersonation-rights.test.ts',
      'test/node/kubelet/server/{access,reviewed-access}.test.ts',
    ],
  },
  {
    name: 'ingress',
    sources: [
      'node/ingress/proxy/annotated/{access,counting,external-auth,gate,hashes,passwords}.ts',
      'node/ingress/proxy/doors/clients.ts',
      'node/ingress/proxy/annotated/policies.ts isClosed policyOf',
      'node/ingress/model/ingress/{guards,htpasswd,unhonoured}.ts',
      'node/objects/foreign/annotations.ts isOf mayProtect',
      'node/ingress/model/ingress/objections.ts toPasswords toAuthorities objectionsTo',
      'node/ingress/model/ingress/paths.ts respelled withoutDots readTarget',
      'node/ingress/model/ingress/trusted-proxies.ts trustedProxies',
    ],
    tests: [
      'test/node/ingress/proxy/annotated/{gate-guards,hashes,passwords}.test.ts',
      'test/node/deploy/convert/labels.test.ts',
      'test/node/ingress/proxy/doors/clients.test.ts',
      'test/node/ingress/model/ingress/*.test.ts',
    ],
  },
  {
    name: 'saving',
    sources: ['node/backup/images/{restoring,saving}.ts', 'node/backup/file/writer.ts'],
    tests: ['test/node/backup/images/images.test.ts', 'test/node/backup/file/writer.test.ts'],
  },
  {
    name: 'oidc',
    sources: ['node/identity/oidc/providers.ts isSigned isSameAddress constructor find verdict'],
    tests: ['test/node/identity/oidc/signatures.test.ts'],
  },
  {
    name: 'holders',
    sources: ['node/copies/controller/choice.ts', 'node/copies/repository/folder-files.ts'],
    tests: ['test/node/copies/{controller/choice,repository/folder-files}.test.ts'],
  },
  {
    name: 'staging',
    sources: [
      'node/kubelet/volumes/instant/staging/plan.ts',
      'node/kubelet/volumes/instant/freezing/freezer.ts whileFrozen hold:#note hold:isWhole hold:unlessAborted',
    ],
    tests: ['test/node/kubelet/volumes/instant/{freezing/freezer,staging/plan}.test.ts'],
  },
  {
    name: 'history',
    sources: ['node/deploy/history/store.ts', 'node/deploy/history/recording.ts append'],
    tests: ['test/node/deploy/history/store.test.ts'],
  },
  {
    name: 'confirmations',
    sources: [
      'node/cli/confirming.ts',
      'node/cli/verbs/{keys,recover,undo,volume,volume-backup,volumes/deleted}.ts :confirmed(',
    ],
    tests: ['test/node/cli/{confirming,verbs/confirmations}.test.ts'],
  },
  { name: 'control', sources: ['node/control/handlers.ts'], tests: ['test/node/control/routes.test.ts'] },
  {
    name: 'filters',
    sources: [
      'node/apiserver/http/front.ts serveInTime:isPeerReading serveInTime:authorizeClient',
      'node/apiserver/streams/upgrades.ts serve:authorize(',
      'node/apiserver/http/front.ts guarded:isDashboard guarded:refuseProxied guarded:isLongRunning',
      'node/apiserver/handler.ts authorize authorizeClient',
    ],
    tests: ['test/node/apiserver/http/filters.test.ts', 'test/node/apiserver/handler.test.ts'],
  },
  {
    name: 'dashboard',
    sources: [
      'node/apiserver/dashboard/desk.ts code namespaces rollBack holder session begin beginByCode beginFor show',
    ],
    tests: ['test/node/apiserver/dashboard/desk-guards.test.ts'],
  },
  {
    name: 'undo-desk',
    sources: ['node/undo/desk.ts undo plan hasDeletedSince statesNow since:isNamespace act'],
    tests: ['test/node/undo/desk-guards.test.ts'],
  },
  {
    name: 'restic',
    sources: ['node/copies/restic/restic.ts init save folderName restore forget prune check run isOfThisMachine'],
    tests: ['test/node/copies/restic/restic.test.ts'],
  },
  ...moreAreas,
]

/** What CI mutates: some whole files of those areas. */
export const sample: readonly Area[] = [
  {
    name: 'copies',
    sources: ['node/copies/rounds/{inventory,round,upkeep}.ts', 'node/copies/controller/{sweep-plan,sweeper}.ts'],
    tests: [
      'test/node/copies/rounds/{retired,round-guards,rollback,sending}.test.ts',
      'test/node/copies/controller/sweeper.test.ts',
    ],
  },
  {
    name: 'moves',
    sources: ['node/copies/replacing/{automatic,move,plan,recovery,volume-plan}.ts'],
    tests: ['test/node/copies/replacing/{automatic,plan,volume-plan}.test.ts'],
  },
  {
    name: 'authorization',
    sources: ['node/identity/rbac.ts'],
    tests: ['test/node/identity/{rbac,rbac-rules}.test.ts'],
  },
  ...areas.filter(({ name }) => name === 'undo'),
]

function expanded(pattern: string): readonly string[] {
  const [braces, names = ''] = /{(.*?)}/.exec(pattern) ?? []
  return braces === undefined ? [pattern] : names.split(',').flatMap((name) => expanded(pattern.replace(braces, name)))
}

/** The files of these patterns. Throws if one is missing, so that no file leaves an area by being renamed. */
export function filesOf(patterns: readonly string[]): readonly string[] {
  return patterns.flatMap(expanded).flatMap((pattern) => {
    const files = globSync(pattern, { cwd: root })
    if (files.length === 0) throw new Error(`test/mutants/guards/areas.ts names ${pattern}, which does not exist`)
    return files.sort()
  })
}

/** All mutants of an area, in the order of the sources. Throws if a function that it names has none. */
export function mutantsOf({ sources }: Area): readonly Mutant[] {
  return sources.flatMap((source) => {
    const [pattern = '', ...functions] = source.split(' ')
    const all = filesOf([pattern]).flatMap((file) => instrument(file, readFileSync(join(root, file), 'utf8')).mutants)
    return functions.length === 0 ? all : functions.flatMap((name) => mutantsIn(name, all))
  })
}

function mutantsIn(name: string, all: readonly Mutant[]): readonly Mutant[] {
  const [scope, text = ''] = name.split(':')
  const start = scope === '' ? '' : `${scope}: `
  const found = all.filter(({ id, file }) => id.startsWith(`${file} ${start}`) && id.includes(text, file.length))
  if (found.length === 0)
    throw new Error(`test/mutants/guards/areas.ts names ${name}, which has no mutants in ${all[0]?.file}`)
  return found
}
