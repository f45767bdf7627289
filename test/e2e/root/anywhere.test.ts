// One cluster of a rented server and machines in two homes that both have 192.168.1.0/24, made with no option: all that
// people do with a cluster works through the tunnel, nothing of it can be read on the way, and a guest can be nobody
// but itself.
import { deepEqual, doesNotMatch, equal, match, ok, rejects } from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { goodLine } from '../../../node/cli/machines/line-quality.ts'
import type { Node, Service } from '../../../node/objects/generated/core-v1.ts'
import { report, type TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { Homes, internet } from '../../support/clusters/homes.ts'
import { pairsOf, pathsBecome } from '../../support/clusters/paths.ts'
import { largeBytes, marker, PodEach, podPort } from '../../support/clusters/pod-each.ts'

const [server, home, otherHome, guest] = ['peer-1', 'peer-2', 'peer-3', 'peer-4']

const objects = `
apiVersion: v1
kind: Service
metadata: { name: home }
spec: { type: NodePort, selector: { 'on': ${home} }, ports: [{ port: 80, targetPort: ${podPort} }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: home }
spec:
  rules:
  - host: home.example.test
    http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: home, port: { number: 80 } } } }] }
`

const refusingWebhook = `
  const [key, cert] = process.argv.slice(1).map((file) => fs.readFileSync(file))
  https.createServer({ key, cert }, async (request, answer) => {
    const { apiVersion, kind, request: { uid } } = JSON.parse((await request.toArray()).join(''))
    answer.setHeader('content-type', 'application/json')
    answer.end(JSON.stringify({ apiVersion, kind, response: { uid, allowed: false, status: { message: 'not at home' } } }))
  }).listen(8443)`

const webhookObjects = (caBundle: string): string => `
apiVersion: v1
kind: Service
metadata: { name: hook }
spec: { selector: { 'on': ${home} }, ports: [{ port: 443, targetPort: 8443 }] }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: hook }
webhooks:
- name: hook.example.test
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: { caBundle: ${caBundle}, service: { namespace: default, name: hook } }
  rules: [{ operations: [CREATE], apiGroups: [''], apiVersions: [v1], resources: [resourcequotas] }]
`

describe('e2e / anywhere', function () {
  this.timeout(90_000)
  let homes: Homes
  let cluster: TestCluster
  let pods: PodEach
  const kubectl = (...args: readonly string[]): Promise<string> => cluster.kubectl.ok(args)
  const fromInternet = async (...args: readonly string[]): Promise<string> =>
    (await homes.run('internet', 'curl', '--noproxy', '*', '-s', '-m', '2', ...args)).stdout
  const tunnelAddress = async (name: string): Promise<string> =>
    (await cluster.local.status()).peers.find((peer) => peer.name === name)?.tunnelAddress ?? ''

  before(async function () {
    this.timeout(240_000)
    homes = await Homes.up(['public', 'restricted', 'restricted', 'symmetric'], '--peers', '3', '--guests', '1')
    cluster = homes.cluster
    pods = await PodEach.start(cluster)
    await cluster.apply(objects)
  })
  after(() => homes?.purge())

  it('finds the best path for each pair, and status shows it with its round trip', async () => {
    deepEqual(
      [home, otherHome].map((name) => homes.lanAddress(name)),
      ['192.168.1.2', '192.168.1.2'],
    )
    await pathsBecome(cluster, {
      'peer-1 peer-2': 'direct',
      'peer-1 peer-4': 'direct',
      'peer-2 peer-3': 'punched',
      'peer-2 peer-4': 'relay',
    })
    const { stdout } = await cluster.shoal('status')
    match(stdout, /peer-2 +peer-3 +direct, through NAT +[\d.]+ ms/)
    match(stdout, /peer-2 +peer-4 +through peer-1 +[\d.]+ ms/)
  })

  it('wireguard-go, which carries the heartbeats, comes before other programs: by its nice value, and by that of its session', async () => {
    const isUserspace = /\btun\b/.test(await cluster.inside(home, 'ip', '-details', 'link', 'show', 'shoal.wg'))
    const pids = (await cluster.inside(home, 'sh', '-c', 'pgrep wireguard || true')).match(/\d+/g) ?? []
    equal(pids.length, isUserspace ? 1 : 0)
    for (const pid of pids) {
      ok(Number(await cluster.inside(home, 'ps', '-o', 'ni=', '-p', pid)) <= -10)
      if (existsSync('/proc/self/autogroup'))
        match(await cluster.inside(home, 'cat', `/proc/${pid}/autogroup`), /nice -10$/m)
    }
  })

  it('Pods reach each other, and nothing of it can be read between the machines', async () => {
    const file = join(cluster.home, 'outer.pcap')
    const capture = await homes.start(
      'internet',
      'tcpdump',
      '-i',
      'any',
      '-n',
      '--immediate-mode',
      '-U',
      '-Z',
      'root',
      '-w',
      file,
    )
    await eventually('the capture', () => String(capture.stderr.read() ?? '').includes('listening'))
    await pods.reach(cluster.names)
    match(await pods.get(home, otherHome), new RegExp(marker))
    // What goes to a node port from outside is in clear: so the capture would show the marker.
    await fromInternet(`http://${homes.publicAddress(server)}:6443/seen-in-clear`)
    await eventually('the packets in the capture', () => readFileSync(file, 'latin1').includes('seen-in-clear'))
    capture.kill()
    await once(capture, 'exit')
    doesNotMatch(readFileSync(file, 'latin1'), new RegExp(marker))
    const betweenHomes = `host ${homes.publicAddress(home)} and host ${homes.publicAddress(otherHome)}`
    match(await cluster.must('tcpdump', '-n', '-r', file, betweenHomes), /UDP/)
    const notWireGuard = `not udp port 7447 and ip and not icmp and not host ${internet.seenByPublic} and not net 198.18.0.0/16`
    equal(await cluster.must('tcpdump', '-n', '-r', file, notWireGuard), '')
  })

  it('Services, names and network policies hold across the sites', async () => {
    const ask = (from: string) =>
      cluster.kubectl.run(['exec', from, '--', 'timeout', '2', 'wget', '-qO-', 'http://home.default.svc.cluster.local'])
    for (const name of [server, otherHome, guest])
      await eventually(`the Service from ${name}`, async () => (await ask(name)).stdout.startsWith(home))
    const spec = {
      podSelector: { matchLabels: { on: home } },
      ingress: [{ from: [{ podSelector: { matchLabels: { on: otherHome } } }] }],
    }
    await cluster.apply(
      JSON.stringify({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'closed' }, spec }),
    )
    await eventually('the policy', async () => (await pods.get(guest, home)) === '')
    match((await ask(otherHome)).stdout, /^peer-2/)
    await kubectl('delete', 'networkpolicy', 'closed')
    await pods.reach([guest, home])
  })

  it('logs, exec, port-forward and top reach from one home into another', async () => {
    for (const name of [otherHome, guest]) {
      equal((await cluster.kubectlOn(home, ['logs', name])).stdout, `serving on ${name}\n`)
      equal((await cluster.kubectlOn(home, ['exec', name, '--', 'hostname'])).stdout, `${name}\n`)
    }
    await eventually(
      'the use of all Nodes',
      async () =>
        (await cluster.kubectlOn(home, ['top', 'nodes', '--no-headers'])).stdout.match(/\d+m /g)?.length === 4,
      60_000,
    )
    const forward = spawn(cluster.kubectlPath, [
      '--kubeconfig',
      cluster.kubeconfig,
      'port-forward',
      `pod/${guest}`,
      `:${podPort}`,
    ])
    try {
      const port = await eventually(
        'the forwarded port',
        () => /127\.0\.0\.1:(\d+)/.exec(String(forward.stdout.read() ?? ''))?.[1],
      )
      match(await cluster.must('curl', '--noproxy', '*', '-s', `http://127.0.0.1:${port}/`), /^peer-4 /)
    } finally {
      forward.kill()
    }
  })

  it('the API of every peer reaches a Service at home', async () => {
    for (const name of [server, otherHome])
      match(
        (await cluster.kubectlOn(name, ['get', '--raw', '/api/v1/namespaces/default/services/home:80/proxy/'])).stdout,
        /^peer-2 /,
      )
    const { spec } = await cluster.get<Service>('service', 'home')
    match(
      await cluster.inside(otherHome, 'curl', '--noproxy', '*', '-s', '-m', '5', `http://${spec?.clusterIP}/`),
      /^peer-2 /,
    )
  })

  it('a webhook at home decides what the server and the other home admit', async () => {
    const [key, certificate] = [join(cluster.home, 'hook.key'), join(cluster.home, 'hook.crt')]
    const selfSigned = [
      'req',
      '-x509',
      '-newkey',
      'ed25519',
      '-nodes',
      '-subj',
      '/CN=hook',
      '-addext',
      'subjectAltName=DNS:hook.default.svc',
    ]
    await cluster.must('openssl', ...selfSigned, '-keyout', key, '-out', certificate)
    await homes.start(
      'internet',
      'nsenter',
      `--net=${await pods.networkOnHost(home)}`,
      process.execPath,
      '-e',
      refusingWebhook,
      key,
      certificate,
    )
    await cluster.apply(webhookObjects(readFileSync(certificate, 'base64')))
    for (const name of [server, otherHome]) {
      const create = () => cluster.kubectlOn(name, ['create', 'quota', 'asked', '--hard=pods=9', '--dry-run=server'])
      await eventually(`the refusal through ${name}`, async () =>
        (await create()).stderr.includes('denied the request: not at home'),
      )
    }
    await kubectl('delete', 'validatingwebhookconfiguration', 'hook')
  })

  it('an image that is loaded at home reaches all peers, and the dashboard is told the paths', async () => {
    const { status, stdout, stderr } = await cluster.shoal(
      'image',
      'load',
      join(cluster.home, 'images/00-pause.tar'),
      '--data-dir',
      cluster.dataDirectory(home),
    )
    equal(status, 0, stderr)
    for (const name of [server, otherHome]) match(stdout, new RegExp(name))
    await eventually(
      'the paths',
      async () =>
        (await cluster.kubectlOn(home, ['get', '--raw', '/shoal/peers'])).stdout.includes('"words":"through peer-1"'),
      30_000,
    )
  })

  it("Ingress and a node port of the server lead to the Pod at home, which is told the client's address", async () => {
    const address = homes.publicAddress(server)
    const who = await eventually(
      'the Ingress',
      async () =>
        /^peer-2 for (.+)/.exec(
          await fromInternet('-H', 'Host: home.example.test', `http://${address}/cgi-bin/who`),
        )?.[1],
      30_000,
    )
    equal(who, internet.seenByPublic)
    const { spec } = await cluster.get<Service>('service', 'home')
    match(await fromInternet(`http://${address}:${spec?.ports?.[0]?.nodePort}/`), /^peer-2 /)
  })

  it('Ingress status, ExternalIP and a kubeconfig name what people reach, and each site is a zone', async () => {
    const address = homes.publicAddress(server)
    equal(await kubectl('get', 'ingress', 'home', '-o', 'jsonpath={.status.loadBalancer.ingress[*].ip}'), address)
    const { stdout } = await cluster.shoal('kubeconfig', '--data-dir', cluster.dataDirectory(server))
    match(stdout, new RegExp(`server: https://${address}:6443`))
    const listed = await homes.run(
      'internet',
      cluster.kubectlPath,
      '--kubeconfig',
      cluster.file('outside', stdout),
      'get',
      'nodes',
      '-o',
      'wide',
    )
    match(listed.stdout, new RegExp(`peer-1 +Ready .* 10\\.248\\.0\\.1 +${address} `))
    const zones = async () =>
      (await cluster.get<{ items: Node[] }>('nodes')).items.map(
        ({ metadata }) => metadata.labels?.['topology.kubernetes.io/zone'],
      )
    await eventually(
      'the zones',
      async () => (await zones()).join() === cluster.names.map((name) => `site-${name}`).join(),
      30_000,
    )
  })

  it('a path of 1,400 bytes that drops fragments carries large answers, and doctor tells of it and of the NATs', async () => {
    await homes.shapeLine(home, { mtuBytes: 1_400 })
    await eventually(
      'the smaller packets',
      async () => {
        const pairs = await pairsOf(cluster)
        return pairs['peer-1 peer-2']?.mtu === 1_328 && pairs['peer-2 peer-3']?.mtu === 1_328
      },
      60_000,
    )
    for (const [from, to] of [
      [server, home],
      [home, otherHome],
      [guest, home],
      [home, guest],
    ] as const)
      equal((await pods.get(from, to, '/large', 20)).length, largeBytes)
    // A pair shows the smaller size of its two ends, and the end that finds the limit second keeps to 1,280 bytes while
    // it searches.
    const row = /peer-1 +peer-2 +direct +[\d.]+ ms +1388 or more +1328/
    let told = { status: 0, stdout: '' }
    const hasRow = async (): Promise<boolean> => {
      told = await cluster.shoal('doctor')
      return row.test(told.stdout)
    }
    await eventually('both ends to have found it', hasRow, 30_000).catch(() => match(told.stdout, row))
    const { status, stdout } = told
    equal(status, 0, stdout)
    match(
      stdout,
      /warning: peer-2 and peer-4 are relayed through peer-1.*peer-2 is behind a port-restricted NAT, and peer-4 is behind a .*symmetric.*forward UDP port 7447/,
    )
    await homes.shapeLine(home, goodLine)
  })

  it("a guest can send neither with another machine's addresses nor into a peer's network", async () => {
    await cluster.inside(
      server,
      'nft',
      'add table ip seen; add chain ip seen in { type filter hook prerouting priority -400; }; add set ip seen from { type ipv4_addr; flags dynamic; }; add rule ip seen in udp dport 9 add @from { ip saddr }',
    )
    await homes.run(
      'internet',
      'nft',
      'add table ip seen; add chain ip seen in { type filter hook prerouting priority -400; }; add rule ip seen in udp dport 9 counter',
    )
    const [own, other, target] = [await tunnelAddress(guest), await tunnelAddress(home), await tunnelAddress(server)]
    const send = (from: string, to: string) =>
      cluster.inside(guest, 'sh', '-c', `echo x | socat -u - UDP4-SENDTO:${to}:9,bind=${from},ip-transparent`)
    // As root of its machine it takes down what its own daemon has put in the way.
    await cluster.inside(
      guest,
      'sh',
      '-c',
      `wg show shoal.wg allowed-ips | grep -F ' ${target}/32' > /run/peer || wg show shoal.wg allowed-ips | grep -F '${target}/32' > /run/peer
      wg set shoal.wg peer $(cut -f1 /run/peer) allowed-ips $(cut -f2 /run/peer | tr ' ' ,),${internet.seenByPublic}/32; ip route add ${internet.seenByPublic} dev shoal.wg`,
    )
    for (const from of [other, pods.address(home)]) await send(from, target)
    await send(own, internet.seenByPublic)
    await send(own, target)
    const seen = await eventually(
      'its own packet',
      async () =>
        /elements = \{ (.*) \}/.exec(await cluster.inside(server, 'nft', 'list', 'set', 'ip', 'seen', 'from'))?.[1],
    )
    equal(seen, own)
    match((await homes.run('internet', 'nft', 'list', 'table', 'ip', 'seen')).stdout, /counter packets 0 /)
  })

  it('the device, its rules and its routes come back if they are taken away, and nothing leaves in clear meanwhile', async () => {
    await cluster.whileDown(home, async () => {
      await cluster.inside(home, 'ip', 'link', 'del', 'shoal.wg')
      await rejects(cluster.inside(home, 'ip', 'route', 'get', pods.address(server)), /No route to host/)
    })
    await cluster.inside(otherHome, 'sh', '-c', 'nft delete table inet shoal_tunnel; ip link del shoal.wg')
    await pods.reach([server, home, otherHome], 40_000)
    match(await cluster.inside(otherHome, 'nft', 'list', 'tables'), /shoal_tunnel/)
    await cluster.member(home)
  })

  it("a removed machine's key opens nothing any more, and the machine hears why", async () => {
    await pods.reach([guest, server])
    const key = (await cluster.inside(guest, 'wg', 'show', 'shoal.wg', 'public-key')).trim()
    equal((await cluster.shoal('peer', 'remove', guest, '--force')).status, 0)
    const startMs = performance.now()
    for (const name of [server, home, otherHome])
      await eventually(
        `${name} to forget the key`,
        async () => !(await cluster.inside(name, 'wg', 'show', 'shoal.wg', 'peers')).includes(key),
        5_000,
      )
    report('the key is gone everywhere', startMs)
    await eventually('the guest to hear of it', async () => (await cluster.local.status(guest)).removed, 40_000)
    equal((await cluster.shoal('leave', '--data-dir', cluster.dataDirectory(guest))).status, 0)
    await eventually(
      'its device to go',
      async () =>
        !(await cluster.inside(guest, 'sh', '-c', 'ip link; ip route; nft list tables')).match(
          /shoal\.wg|unreachable|shoal_tunnel/,
        ),
    )
    ok(await pods.get(home, server))
  })
})
