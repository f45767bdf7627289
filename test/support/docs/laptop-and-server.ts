// The setting of the guides: a laptop that is no peer, and a server. The server has Debian's sshd, the laptop its
// buildah, and pebble is the certificate authority. Needs root.
import { type SshMachine, SshMachines } from '../clusters/ssh-machines.ts'
import { Pebble } from '../ingress/pebble.ts'
import { testImage } from '../kubelet/containerd.ts'
import type { Shell } from './start-page.ts'

/** What a reader has before the first command. */
export interface LaptopAndServer {
  readonly laptop: () => SshMachine
  /** Types into one shell on the laptop, and answers the output. Throws if a command fails. */
  readonly type: Shell['run']
  /** Makes a name lead to the server, or to this address instead. */
  readonly addDnsRecord: (name: string, address?: string) => Promise<unknown>
  /** Starts another server, NAME.example.org, and answers its address. */
  readonly startServer: (name: string) => Promise<string>
}

/** Starts a server in the laptop's network, and answers its address. `dnsServer` has the records of `addDnsRecord`. */
export type StartServer = (laptop: SshMachine, dnsServer: string) => Promise<string>

/** Adds the hooks that set it up and remove it to the current suite. By default the server is a set of namespaces. */
export function laptopAndServer(startServer?: StartServer): LaptopAndServer {
  const lab = new SshMachines()
  let laptop: SshMachine
  let serverAddress: string
  let pebble: Pebble
  let shell: Shell

  // In one step, since a visitor may be looking the name up.
  const nameServer = (name: string, address = serverAddress) =>
    laptop.sh(`sed -i -e '1a ${address} ${name}' -e '/ ${name}$/d' /etc/hosts`)

  before(async () => {
    laptop = await lab.start()
    pebble = await Pebble.at({ address: laptop.address, enter: ['nsenter', '--target', laptop.pid, '--net'] })
    serverAddress = (await startServer?.(laptop, pebble.dnsServer)) ?? (await lab.machineForPods('server')).address
    await nameServer('server.example.org')
    await laptop.sh("sed -i 's/^\\*/server.example.org/' ~/.ssh/known_hosts")
    // No registry is there for the Dockerfile's FROM.
    const container = await laptop.sh(`buildah from --quiet docker-archive:${await testImage('busybox')}`)
    await laptop.sh(`buildah commit --quiet --squash --rm ${container} docker.io/library/busybox`)
    const root = await pebble.rootFile()
    shell = lab.shell({
      ...pebble.environment,
      CURL_CA_BUNDLE: root,
      NODE_EXTRA_CA_CERTS: root,
      SHOAL_BUILDER: 'buildah',
    })
  })
  after(async () => {
    shell?.end()
    await pebble?.stop()
    await lab.end()
  })

  return {
    laptop: () => laptop,
    type: (commands, timeoutMs) => shell.run(commands, timeoutMs),
    addDnsRecord: (name, address = serverAddress) =>
      Promise.all([nameServer(name, address), pebble.point(name, address)]),
    startServer: async (name) => {
      const { address } = await lab.machineForPods(name)
      await nameServer(`${name}.example.org`, address)
      await laptop.sh(`sed -i '1s/^/${name}.example.org,/' ~/.ssh/known_hosts`)
      return address
    },
  }
}
