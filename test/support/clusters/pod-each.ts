// One Pod on each machine of a cluster, which stays there whatever happens to the machine, and ways to speak from it:
// programs of the host run in its network, so that a test needs neither the API nor an image that has them.
import { required } from '../../../protocol/base/assert.ts'
import type { TestCluster } from './cluster.ts'
import { eventually } from '../eventually.ts'

/** Every page has it; a capture between the machines must not. */
export const marker = 'only-pods-may-read-this'
export const podPort = 8080
/** `/large` has so many bytes. */
export const largeBytes = 2_000_000

const script = [
  'mkdir -p /tmp/www/cgi-bin && cd /tmp/www',
  `echo "$NODE ${marker}" > index.html`,
  `head -c ${largeBytes} /dev/zero > large`,
  String.raw`printf '%s\n' '#!/bin/sh' 'printf "Content-Type: text/plain\r\n\r\n$NODE for $HTTP_X_FORWARDED_FOR"' > cgi-bin/who`,
  'chmod +x cgi-bin/who',
  'echo "serving on $NODE"',
  `exec httpd -f -p ${podPort}`,
].join(' && ')

const pod = (name: string): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: 'each', on: name } },
  spec: {
    nodeName: name,
    terminationGracePeriodSeconds: 0,
    tolerations: [{ operator: 'Exists' }],
    containers: [
      {
        name: 'main',
        image: 'busybox',
        imagePullPolicy: 'IfNotPresent',
        command: ['sh', '-c', script],
        env: [{ name: 'NODE', value: name }],
      },
    ],
  },
})

export class PodEach {
  readonly #cluster: TestCluster
  readonly #pods = new Map<string, { readonly address: string; readonly network: string }>()

  private constructor(cluster: TestCluster) {
    this.#cluster = cluster
  }

  /** Each Pod has the name of its machine. */
  static async start(cluster: TestCluster): Promise<PodEach> {
    await cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: cluster.names.map(pod) }))
    const pods = new PodEach(cluster)
    await pods.find()
    return pods
  }

  /** Waits until all run; again after machines have started anew. */
  async find(): Promise<void> {
    const cluster = this.#cluster
    for (const name of cluster.names) {
      await eventually(
        `the Pod on ${name}`,
        async () => {
          const address = (await cluster.readyPods(`on=${name}`))[0]?.status?.podIP
          const search = `for n in /run/netns/*; do nsenter --net=$n ip -4 addr 2> /dev/null | grep -q ' ${address}/' && echo $n; done; true`
          const network = address === undefined ? '' : (await cluster.inside(name, 'sh', '-c', search)).trim()
          return address !== undefined && network !== '' && this.#pods.set(name, { address, network })
        },
        90_000,
      )
    }
  }

  address(name: string): string {
    return required(this.#pods.get(name), name).address
  }

  /** The file of the Pod's network namespace, as the host sees it. */
  async networkOnHost(name: string): Promise<string> {
    const { machinePid } = required((await this.#cluster.local.pids()).get(name), name)
    return `/proc/${machinePid}/root${this.#network(name)}`
  }

  /** Standard output of a program in the Pod's network; throws if it fails. */
  run(name: string, ...command: readonly string[]): Promise<string> {
    return this.#cluster.inside(name, 'nsenter', `--net=${this.#network(name)}`, ...command)
  }

  /** What one Pod gets of another; empty if that takes longer than `seconds`. */
  get(from: string, to: string, path = '/', seconds = 1): Promise<string> {
    return this.run(
      from,
      'sh',
      '-c',
      `curl --noproxy '*' -s -m ${seconds} http://${this.address(to)}:${podPort}${path} || true`,
    )
  }

  /** Waits until each of these Pods reaches each other one. */
  async reach(names: readonly string[], withinMs = 30_000): Promise<void> {
    for (const from of names) {
      const others = names.filter((name) => name !== from)
      await Promise.all(
        others.map((to) =>
          eventually(
            `an answer from the Pod on ${to} to that on ${from}`,
            async () => (await this.get(from, to)).startsWith(`${to} `),
            withinMs,
          ),
        ),
      )
    }
  }

  #network(name: string): string {
    return required(this.#pods.get(name), name).network
  }
}
