// Shoal in LXC containers that are configured as Proxmox does it: `install` and `doctor` name what a container lacks,
// each remedy works, and an unprivileged and a privileged container form a cluster.
import { deepEqual, equal, match } from 'node:assert/strict'
import { eventually } from '../support/eventually.ts'
import { WholeMachines } from './whole-machines.ts'

const patienceMs = 900_000

const common = (name: string): string => `
lxc.include = /usr/share/lxc/config/common.conf
lxc.uts.name = ${name}
lxc.rootfs.path = /var/lib/lxc/${name}/rootfs
lxc.net.0.type = veth
lxc.net.0.link = vmbr0
lxc.net.0.hwaddr = 52:54:00:00:00:0${name.slice(1)}
lxc.apparmor.profile = generated
lxc.cgroup.dir.monitor = lxc.monitor/${name}
lxc.cgroup.dir.container = lxc/${name}
lxc.cgroup.dir.container.inner = ns
lxc.cgroup2.memory.max = 1536M`
/** Without the feature keyctl, which Docker needs. */
const unprivileged = `
lxc.include = /usr/share/lxc/config/userns.conf
lxc.seccomp.profile = /etc/lxc/no-keyctl.seccomp
lxc.mount.auto = sys:mixed
lxc.idmap = u 0 100000 65536
lxc.idmap = g 0 100000 65536
lxc.mount.entry = /opt/shoal opt/shoal none bind,create=dir,idmap=container`
const privileged = 'lxc.mount.entry = /opt/shoal opt/shoal none bind,create=dir'
const nesting = 'lxc.apparmor.allow_nesting = 1'
const tun = 'lxc.mount.entry = /dev/net/tun dev/net/tun none bind,create=file'
const securityFiles = 'lxc.mount.entry = /sys/kernel/security sys/kernel/security none bind'

const web = `
apiVersion: v1
kind: Pod
metadata: { name: web, labels: { app: web } }
spec:
  nodeSelector: { kubernetes.io/hostname: m2 }
  containers:
  - name: main
    image: busybox
    imagePullPolicy: Never
    command: [sh, -c, 'cat /sys/fs/cgroup/memory.max > /data/index.html; exec httpd -f -h /data']
    resources: { limits: { memory: 64Mi } }
    volumeMounts: [{ name: data, mountPath: /data }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Mi } } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { defaultBackend: { service: { name: web, port: { number: 80 } } } }
`
const page = `${64 * 2 ** 20}\n`

const asker = `
apiVersion: v1
kind: Pod
metadata: { name: asker }
spec:
  nodeName: m3
  containers:
  - name: main
    image: busybox
    imagePullPolicy: Never
    command: [sh, -c, 'while true; do timeout 60 wget -qO- http://web; sleep 5; done']
`

describe('machines / LXC', () => {
  const machines = new WholeMachines({ system: 'lxc', memoryMiB: 4096 })
  const kubectl = machines.patientKubectl('m2', patienceMs)

  before(async () => {
    await machines.startInstalled('m1')
    const denied = "(cat /usr/share/lxc/config/common.seccomp; echo 'keyctl errno 38')"
    machines.run('m1', `${denied} > /etc/lxc/no-keyctl.seccomp`)
  })
  machines.printLogsOnFailure()
  after(() => machines.stop())

  function restart(name: string, ...settings: readonly string[]): void {
    machines.run('m1', `cat > /var/lib/lxc/${name}/config`, [common(name), ...settings, ''].join('\n'))
    machines.run('m1', `lxc-stop --kill ${name}; lxc-start ${name}`)
    machines.run('m1', `until lxc-attach ${name} -- test -e /run/systemd/container; do sleep 1; done`)
  }

  /** The warnings come first. The missing file ends the command before it changes anything. */
  function warningsOfInstall(): readonly string[] {
    const said = machines.run('m1', 'lxc-attach m2 -- /opt/shoal/shoal install --ca /missing 2>&1 || true')
    match(said, /is an unprivileged LXC container/)
    return said.match(/(?<=warning: the LXC container )[^,]+/g) ?? []
  }

  const doctorSays = (words: RegExp): Promise<boolean> =>
    eventually(
      `${words} from the doctor`,
      () => words.test(machines.run('m2', 'shoal doctor 2>&1 || true')),
      patienceMs,
    )

  it('install names the settings and the modules that are lacking', () => {
    machines.run('m1', "printf 'install %s /bin/false\\n' overlay wireguard > /etc/modprobe.d/none.conf")
    restart('m2', unprivileged)
    deepEqual(warningsOfInstall(), ['does not allow nesting', 'has neither WireGuard nor /dev/net/tun'])
    restart('m2', unprivileged, nesting, tun)
    deepEqual(warningsOfInstall(), ['cannot mount overlayfs'])
    machines.run('m1', 'rm /etc/modprobe.d/none.conf')
  })

  it('an unprivileged container needs only nesting to serve a site with a volume and a memory limit', async () => {
    restart('m2', unprivileged, nesting, securityFiles)
    await machines.addContainer('m2')
    match(machines.run('m2', '/opt/shoal/shoal install'), /unprivileged LXC container. It has the settings/)
    machines.init('m2')
    await kubectl(['apply', '--validate=false', '-f', '-'], web)
    const visit = () =>
      machines.runBeside('curl', '--noproxy', '*', '-fsm', '30', '192.168.77.12').catch(() => undefined)
    equal(await eventually('the page', visit, patienceMs), page)
  })

  it('a privileged one that sees AppArmor is named by install and doctor, and its Pods do not start', async () => {
    restart('m3', privileged, nesting, securityFiles)
    await machines.addContainer('m3')
    match(machines.run('m3', '/opt/shoal/shoal install'), /a privileged LXC container.\nwarning: .* AppArmor profiles/)
    const invitation = /shoal1\.\S+/.exec(machines.run('m2', 'shoal token create'))?.[0]
    machines.run('m3', `shoal join ${invitation}`)
    await kubectl(['apply', '--validate=false', '-f', '-'], asker)
    await doctorSays(/m3: the LXC container may not load AppArmor profiles/)
    const isRefused = async () => /apparmor/i.test(await kubectl(['get', 'events', '-o', 'jsonpath={..message}']))
    await eventually('the refusal of the Pod', isRefused, patienceMs)
  })

  it('after the remedy, its Pod reaches the other container through the tunnel', async () => {
    machines.run('m3', 'dpkg --remove --force-depends apparmor')
    restart('m3', privileged, nesting, securityFiles)
    const lastLine = (): Promise<string> => kubectl(['logs', 'asker', '--tail=1']).catch(() => '')
    await eventually('the page', async () => (await lastLine()) === page, patienceMs)
    await doctorSays(/^nothing is wrong/)
  })
})
