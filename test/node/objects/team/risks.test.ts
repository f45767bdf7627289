// Which grants are said to amount to root.
import { deepEqual, match } from 'node:assert/strict'
import { grantRisks } from '../../../../node/objects/team/risks.ts'

const folders = (paths: string): readonly string[] => paths.split(' ').map((path) => `folder=${path}`)

describe('objects / team / risks', () => {
  it('names what leads to the node', () => {
    const system = folders('/ /:ro /etc/cron.d /var /run:ro /dev /var/lib/shoal/volumes:ro /opt /srv/docker.sock')
    const homes = folders('/root /home /home/ann:ro /home/ann/.ssh')
    const others = ['privileged', 'unconfined', 'host-pid', 'capability=SYS_ADMIN', 'capability=ALL', 'volume-type=csi']
    for (const grant of [...system, ...homes, ...others, 'folder=/etc/passwd'])
      match(grantRisks([grant]).join(), /to root on the nodes$/, grant)
    match(grantRisks(['host-network']).join(), /bypasses the network policies/)
    match(grantRisks(['sysctl=net.ipv4.ip_forward']).join(), /can bypass the network policies/)
  })

  it('is silent about data, devices and ports', () => {
    const data = folders(
      '/srv/media /home/ann/films /run/media/usb /dev/dri /etc/passwd:ro /var/lib/postgresql /etcetera',
    )
    deepEqual(grantRisks([...data, 'device=nvidia.com/gpu', 'port=80', 'capability=IPC_LOCK']), [])
  })

  it('names a folder within a writable one', () => {
    match(
      grantRisks(folders('/srv/a /srv/a/b:ro')).join(),
      /^folder=\/srv\/a\/b:ro amounts to root.* through \/srv\/a /,
    )
    deepEqual(grantRisks(folders('/srv/a:ro /srv/a/b /srv/a/b:ro /srv/a/bc')), [])
  })
})
