// Shoal in LXC containers that are configured as Proxmox does it: `install` and `doctor` name what a container lacks,
// and a privileged and an unprivileged container each serve a site.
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

const site = `
apiVersion: v1
kind: Pod
metadata: { name: web, labels: { app: web } }
spec:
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
---
apiVersion: v1
kind: Pod
metadata: { name: asker }
spec:
  containers:
  - name: main
    image: busybox
    imagePullPolicy: Never
    command: [sh, -c, 'while true; do timeout 60 wget -qO- http://web; sleep 15; done']
`
const page = `${64 * 2 ** 20}\n`

describe('machines / LXC', () => {
  const machines = new WholeMachines({ system: 'lxc', memoryMiB: 4096 })
  const kubectl = (name: string, args: readonly string[], input?: string): Promise<string> =>
    machines.patientKubectl(name, patienceMs)(args, input)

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

  function doctorSays(name: string, words: RegExp): Promise<boolean> {
    const says = (): boolean => words.test(machines.run(name, 'shoal doctor 2>&1 || true'))
    return eventually(`${words} from the doctor`, says, patienceMs)
  }

  async function deploy(name: string): Promise<void> {
    machines.init(name)
    await kubectl(name, ['apply', '--validate=false', '-f', '-'], site)
  }

  /** Through the Ingress, and to another Pod by the Service's name. */
  async function serves(name: string): Promise<void> {
    const curl = ['curl', '--noproxy', '*', '-fsm', '30', `192.168.77.1${name.slice(1)}`]
    equal(await eventually('the page', () => machines.runBeside(...curl).catch(() => undefined), patienceMs), page)
    const lastLine = (): Promise<string> => kubectl(name, ['logs', 'asker', '--tail=1']).catch(() => '')
    await eventually('the page in a Pod', async () => (await lastLine()) === page, patienceMs)
    await doctorSays(name, /^nothing is wrong/)
  }

  it('install names the settings and the modules that are lacking', () => {
    machines.run('m1', "printf 'install %s /bin/false\\n' overlay wireguard > /etc/modprobe.d/none.conf")
    restart('m2', unprivileged)
    deepEqual(warningsOfInstall(), ['does not allow nesting', 'has neither WireGuard nor /dev/net/tun'])
    restart('m2', unprivileged, nesting, tun)
    deepEqual(warningsOfInstall(), ['cannot mount overlayfs'])
    machines.run('m1', 'rm /etc/modprobe.d/none.conf && lxc-stop --kill m2')
  })

  it('a privileged container that sees AppArmor is named by install and doctor, and starts no Pod', async () => {
    restart('m3', privileged, nesting, securityFiles)
    await machines.addContainer('m3')
    match(machines.run('m3', '/opt/shoal/shoal install'), /a privileged LXC container.\nwarning: .* AppArmor profiles/)
    await deploy('m3')
    const events = (): Promise<string> => kubectl('m3', ['get', 'events', '-o', 'jsonpath={..message}'])
    await eventually('the refusal of a Pod', async () => /apparmor/i.test(await events()), patienceMs)
    await doctorSays('m3', /m3: the LXC container may not load AppArmor profiles/)
  })

  it('after the remedy, it serves a site with a volume and a memory limit', async () => {
    machines.run('m3', 'dpkg --remove --force-depends apparmor')
    restart('m3', privileged, nesting, securityFiles)
    await serves('m3')
  })

  it('an unprivileged one needs only nesting for that', async () => {
    // An emulated machine is too slow for two daemons.
    machines.run('m1', 'lxc-stop --kill m3')
    restart('m2', unprivileged, nesting, securityFiles)
    await machines.addContainer('m2')
    match(machines.run('m2', '/opt/shoal/shoal install'), /unprivileged LXC container. It has the settings/)
    await deploy('m2')
    await serves('m2')
  })
})
