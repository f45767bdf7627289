// Which Pods write the same files, and which of them are servers of one database.
import { deepEqual, equal } from 'node:assert/strict'
import type { Container, PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import {
  mayWriteSameFiles,
  pinnedMachine,
  serveSameDatabase,
  type Writer,
  writeSameFiles,
  writesDatabase,
} from '../../../../node/objects/volumes/writers.ts'

const hostname = 'kubernetes.io/hostname'
const files = { mountPath: '/files' }
const host = (path = '/srv/db'): object => ({ hostPath: { path } })
const claim = (claimName: string, readOnly = false): object => ({ persistentVolumeClaim: { claimName, readOnly } })
const nfs = (server: string, readOnly = false): object => ({ nfs: { server, path: '/srv/db', readOnly } })

function pod(volume: object, mount = {}, container: Partial<Container> = {}, spec: Partial<PodSpec> = {}): Writer {
  const volumeMounts = [{ name: 'v', mountPath: '/var/lib/mysql', ...mount }]
  const containers = [{ name: 'c', image: 'mysql', volumeMounts, ...container }]
  return {
    metadata: { namespace: 'shop' },
    spec: { containers, volumes: [{ name: 'unused' }, { name: 'v', ...volume }], ...spec },
  }
}
const on = (spec: Partial<PodSpec>): Writer => pod(host(), {}, {}, spec)
const running = (container: Partial<Container>): Writer => pod(host(), {}, container)
function pinned(values: string[], key = hostname, operator = 'In'): PodSpec {
  const nodeSelectorTerms = [{ matchExpressions: [{ key, operator, values }] }]
  return {
    containers: [],
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
  }
}

/** Each implies those before it. */
const relations = ['apart', 'possibly shared', 'shared', 'one database'] as const
const db = pod(host())
const logs = { name: 'logs', volumeMounts: [{ name: 'v', mountPath: '/logs', subPath: 'logs' }] }
const withLogs = on({ containers: [logs, ...(db.spec?.containers ?? [])] })
const cases: readonly (readonly [string, Writer, Writer, (typeof relations)[number]])[] = [
  ['a subfolder in another spelling', db, pod(host('/srv/.//db/inner')), 'one database'],
  ['two folders', db, pod(host('/srv/db2')), 'possibly shared'],
  ['two folders at two targets', db, pod(host('/srv/db2'), files), 'possibly shared'],
  ['one of two mounts', db, withLogs, 'one database'],
  ['one claim', pod(claim('a')), pod(claim('a'), files), 'shared'],
  ['two claims', pod(claim('a')), pod(claim('b')), 'apart'],
  ['two namespaces', pod(claim('a')), { ...pod(claim('a')), metadata: {} }, 'apart'],
  ['two subpaths', pod(claim('a'), { subPath: 'x' }), pod(claim('a'), { subPath: 'y' }), 'apart'],
  ['a claim in place of a folder', db, pod(claim('a')), 'possibly shared'],
  ['a claim beside a folder', db, pod(claim('a'), files), 'apart'],
  ['a read-only claim', pod(claim('a')), pod(claim('a', true)), 'apart'],
  ['a read-only share', pod(nfs('nas')), pod(nfs('nas', true)), 'apart'],
  ['a read-only mount', db, pod(host(), { readOnly: true }), 'apart'],
  ['a mount without a volume', db, pod(host(), { name: 'missing' }), 'apart'],
  ['an emptyDir', db, pod({ emptyDir: {} }), 'apart'],
  ['no mounts', db, running({ volumeMounts: undefined }), 'apart'],
  ['no Pod', db, { metadata: {} }, 'apart'],
  ['one share', pod(nfs('nas')), pod(nfs('NAS')), 'one database'],
  ['the root of a share', pod(nfs('nas')), pod({ nfs: { server: 'nas', path: '/' } }, files), 'shared'],
  ['a system folder', db, pod(host('/run/x'), files), 'apart'],
  ['a system file', db, pod(host('/etc/localtime'), files), 'apart'],
  ['a database in a system folder', pod(host('/run/x')), pod(host('/run/x')), 'one database'],
  ['any node', db, on({ nodeName: 'a' }), 'one database'],
  ['a selected node', on({ nodeName: 'a' }), on({ nodeSelector: { [hostname]: 'b' } }), 'possibly shared'],
  ['a pinned node', on({ nodeName: 'a' }), on({ affinity: pinned(['b']).affinity }), 'possibly shared'],
  ['two database images', db, running({ image: 'mariadb:11', args: ['mariadbd'] }), 'one database'],
  ['two versions', running({ image: 'x/own:1' }), running({ image: 'own:2' }), 'one database'],
  ['a backup image', db, running({ image: 'backup' }), 'shared'],
  ['two tools', running({ command: ['sh'] }), running({ args: ['mysqldump'] }), 'shared'],
  ['another PGDATA', db, running({ env: [{ name: 'PGDATA', value: '/x' }] }), 'shared'],
  ['another variable', db, running({ env: [{ name: 'TZ', value: 'UTC' }] }), 'one database'],
]

describe('objects / volumes / writers', () => {
  for (const [title, one, other, relation] of cases)
    it(`${title}: ${relation}`, () => {
      for (const [index, holds] of [mayWriteSameFiles, writeSameFiles, serveSameDatabase].entries()) {
        equal(holds(one, other), index < relations.indexOf(relation), holds.name)
        equal(holds(other, one), holds(one, other), holds.name)
      }
    })

  it('knows a database by any of its mounts', () => {
    deepEqual([withLogs, pod(host(), files)].map(writesDatabase), [true, false])
  })

  it('takes only a single required hostname for a pin', () => {
    const specs = [pinned(['a']), pinned(['a', 'b']), pinned(['a'], 'zone'), pinned(['a'], hostname, 'NotIn')]
    deepEqual(specs.map(pinnedMachine), ['a', undefined, undefined, undefined])
  })
})
