// NFS and iSCSI with the kernel's own client and server, which need a kernel that has them: Pods write to a NAS, hang
// while it is gone and go on, and whoever does not use it notices nothing.
import { equal, match, ok } from 'node:assert/strict'
import { eventually } from '../support/eventually.ts'
import { WholeMachines } from './whole-machines.ts'

const pod = (name: string, volume: string): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name} }
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: main
    image: busybox
    imagePullPolicy: Never
    command: [sh, -c, 'while true; do date +%s > /data/${name} && cat /data/${name}; sleep 1; done']
    volumeMounts: [{ name: data, mountPath: /data }]
  volumes: [{ name: data, ${volume} }]
`
const nfs = (server: string): string => `nfs: { server: "${server}", path: /srv/nas }`

describe('machines / nfs', () => {
  const machines = new WholeMachines()
  let kubectl: ReturnType<WholeMachines['kubectl']>
  const until = (what: string, holds: () => boolean): Promise<boolean> =>
    eventually(what, () => Promise.resolve(holds()), 300_000)
  before(() => {
    machines.start('m1')
    machines.install('m1')
    machines.init('m1')
    machines.run(
      'm1',
      "mkdir -p /srv/nas && chmod 777 /srv/nas && echo '/srv/nas *(rw,no_root_squash,insecure)' > /etc/exports && systemctl restart nfs-server",
    )
    kubectl = machines.kubectl('m1')
  })
  machines.printLogsOnFailure()
  after(() => machines.stop())

  it('Pods write to a server by either family, and a path that is not there is named', async () => {
    kubectl(
      ['apply', '-f', '-'],
      `${pod('four', nfs('192.168.77.11'))}---${pod('six', nfs('::1'))}---${pod('wrong', nfs('192.168.77.11').replace('nas }', 'none }'))}---${pod('plain', 'emptyDir: {}')}`,
    )
    kubectl(['wait', '--for=condition=Ready', 'pod/four', 'pod/six', 'pod/plain', '--timeout=300s'])
    // Ready is not yet written, and each writing begins with an empty file.
    await until('what they write', () =>
      /^\d+\n\d+\n$/.test(machines.run('m1', 'cat /srv/nas/four /srv/nas/six 2>&1 || true')),
    )
    await until('the reason', () =>
      /cannot mount 192\.168\.77\.11:\/srv\/none: mount\.nfs: /.test(
        kubectl(['get', 'pod', 'wrong', '-o', 'jsonpath={.status.containerStatuses[0].state.waiting.message}']),
      ),
    )
  })

  it('while the server is gone Pods hang, others do not, and one that is deleted ends; then they go on', async () => {
    machines.run(
      'm1',
      'nft add table inet gone && nft add chain inet gone in "{ type filter hook input priority -300; }" && nft add rule inet gone in tcp dport 2049 drop && nft add rule inet gone in tcp sport 2049 drop',
    )
    const since = (): string => machines.run('m1', 'date +%s').trim()
    const goneAt = Number(since())
    kubectl(['delete', 'pod', 'six', '--wait=false'])
    kubectl(['apply', '-f', '-'], pod('later', 'emptyDir: {}'))
    kubectl(['wait', '--for=condition=Ready', 'pod/later', '--timeout=120s'])
    // More than the daemon has threads for files.
    for (let i = 0; i < 6; i++) match(kubectl(['get', '--raw', '/api/v1/nodes/m1/proxy/metrics']), /kubelet_node_name/)
    await until('the end of the deleted one', () => kubectl(['get', 'pod', 'six', '--ignore-not-found']) === '')
    ok(Number(kubectl(['logs', 'plain', '--tail=1'])) > goneAt)
    machines.run('m1', 'nft delete table inet gone')
    await until('the other one to go on', () => Number(kubectl(['logs', 'four', '--tail=1'])) > goneAt + 60)
    equal(kubectl(['get', 'pod', 'four', '-o', 'jsonpath={.status.containerStatuses[0].restartCount}']), '0')
  })

  it('a disk of an iSCSI target is formatted, used, and let go of', async () => {
    machines.run(
      'm1',
      'truncate -s 64M /srv/disk && systemctl start tgt && tgtadm --lld iscsi --op new --mode target --tid 1 -T iqn.2026-01.test:disk && tgtadm --lld iscsi --op new --mode logicalunit --tid 1 --lun 1 -b /srv/disk && tgtadm --lld iscsi --op bind --mode target --tid 1 -I ALL',
    )
    kubectl(
      ['apply', '-f', '-'],
      pod('disk', 'iscsi: { targetPortal: 192.168.77.11, iqn: "iqn.2026-01.test:disk", lun: 1 }'),
    )
    kubectl(['wait', '--for=condition=Ready', 'pod/disk', '--timeout=300s'])
    match(machines.run('m1', 'iscsiadm -m session'), /iqn\.2026-01\.test:disk/)
    kubectl(['delete', 'pod', 'disk', '--timeout=120s'])
    match(machines.run('m1', 'iscsiadm -m session 2>&1 || true'), /No active sessions/)
  })
})
