// What Pods cost without Kubernetes: for each a network namespace, one run of the network plugin, and two containers of
// `runc`, as the container runtime makes them, side by side on all machines. No cluster on the same machines can be
// faster.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rootless, run } from '../../support/clusters/cluster.ts'
import type { BenchCluster } from '../cluster.ts'

const atATime = 2
const folder = 'bench-pods'

/** What one machine, or all of them, needed. */
export interface BareCost {
  readonly seconds: number
  /** Of processor time. */
  readonly busySeconds: number
}

/**
 * The programs write to a file, since a container would keep a pipe open. A container's name is that of its control
 * group too, and those of all machines lie side by side.
 */
const makeOne = `set -e
trap '[ $? = 0 ] || cat "$1/said" >&2' EXIT
ip netns add "bench-$1"
CNI_COMMAND=ADD CNI_CONTAINERID="bench-$1" CNI_NETNS="/run/netns/bench-$1" CNI_IFNAME=eth0 CNI_PATH="$PLUGINS" "$PLUGINS/bridge" < network.json > "$1/said"
for part in sandbox main; do "$RUNC" --root /run/${folder} run --detach --bundle "$1" "bench-$MACHINE-$1-$part" < /dev/null > "$1/said" 2>&1; done`

const removeOne = `for part in sandbox main; do "$RUNC" --root /run/${folder} delete --force "bench-$MACHINE-$1-$part"; done
CNI_COMMAND=DEL CNI_CONTAINERID="bench-$1" CNI_NETNS="/run/netns/bench-$1" CNI_IFNAME=eth0 CNI_PATH="$PLUGINS" "$PLUGINS/bridge" < network.json
ip netns delete "bench-$1"`

interface Machine {
  readonly pid: number
  /** What is /var/lib in it. */
  readonly lib: string
  readonly count: number
}

/** What is changed of it (OCI runtime specification, config.json). */
interface ContainerDescription {
  readonly process: object
  readonly linux: { readonly namespaces: readonly { readonly type: string }[] }
}

interface NetworkConfiguration {
  readonly plugins: readonly object[]
}

class BarePods {
  readonly #cluster: BenchCluster
  readonly #machines: readonly Machine[]

  constructor(cluster: BenchCluster, machines: readonly Machine[]) {
    this.#cluster = cluster
    this.#machines = machines
  }

  /** A description of a container for each Pod, all with the same read-only files. */
  async prepare(): Promise<void> {
    for (const { lib, count } of this.#machines) {
      const root = join(lib, folder)
      mkdirSync(join(root, 'files'), { recursive: true })
      await must(
        'sh',
        '-c',
        'tar -xOf "$1" layer.tar | tar -x -C "$2"',
        'sh',
        join(this.#cluster.home, 'images/busybox.tar'),
        join(root, 'files'),
      )
      await must('runc', 'spec', '--bundle', root)
      const { process, linux, ...rest } = JSON.parse(
        readFileSync(join(root, 'config.json'), 'utf8'),
      ) as ContainerDescription
      const { plugins, ...network } = JSON.parse(
        readFileSync(join(lib, 'shoal/cni/10-shoal.conflist'), 'utf8'),
      ) as NetworkConfiguration
      writeFileSync(join(root, 'network.json'), JSON.stringify({ ...network, ...plugins[0] }))
      for (let number = 1; number <= count; number++) {
        const namespaces = linux.namespaces.map((one) =>
          one.type === 'network' ? { ...one, path: `/run/netns/bench-${number}` } : one,
        )
        mkdirSync(join(root, String(number)))
        writeFileSync(
          join(root, String(number), 'config.json'),
          JSON.stringify({
            ...rest,
            process: { ...process, terminal: false, args: ['/bin/sleep', '1000000'] },
            root: { path: `/var/lib/${folder}/files`, readonly: true },
            linux: { ...linux, namespaces },
          }),
        )
      }
    }
  }

  /** Runs the script for each Pod, on all machines at once. */
  async forEach(script: string): Promise<BareCost> {
    const startMs = performance.now()
    const busy = await Promise.all(this.#machines.map((machine) => this.#inside(machine, script)))
    return { seconds: (performance.now() - startMs) / 1000, busySeconds: busy.reduce((sum, one) => sum + one, 0) }
  }

  async #inside({ pid, count }: Machine, script: string): Promise<number> {
    const { config } = this.#cluster.local
    const user = rootless ? ['-U', '--preserve-credentials'] : []
    const environment = [`PATH=${config.path}`, `PLUGINS=${config.cniPlugins}`, 'RUNC=runc', `MACHINE=${pid}`]
    const all = `cd /var/lib/${folder} && TIMEFORMAT="%U %S" && time seq ${count} | xargs -P ${atATime} -n 1 sh -c "$1" sh`
    const said = await must(
      'nsenter',
      '-t',
      String(pid),
      ...user,
      '-m',
      '-p',
      '-n',
      '-u',
      '-i',
      'env',
      ...environment,
      'bash',
      '-c',
      all,
      'bash',
      script,
    )
    const [, own, kernel] = /(\d+\.\d+) (\d+\.\d+)\s*$/.exec(said) ?? []
    return Number(own) + Number(kernel)
  }

  clean(): void {
    for (const { lib } of this.#machines) rmSync(join(lib, folder), { recursive: true, force: true })
  }
}

/** Standard error of a program that must succeed: there `time` writes. */
async function must(file: string, ...args: readonly string[]): Promise<string> {
  const { status, stderr } = await run(file, args)
  if (status !== 0) throw new Error(`${file} ended with ${status}: ${stderr}`)
  return stderr
}

/** Makes so many Pods without Kubernetes, and removes them again. */
export async function makeBarePods(cluster: BenchCluster, count: number): Promise<BareCost> {
  const pids = await cluster.local.pids()
  const { machines } = cluster.local
  const shares = machines.map(({ name, lib }, at) => {
    const pid = pids.get(name)?.machinePid
    if (pid === undefined) throw new Error(`${name} does not run`)
    return { pid, lib, count: Math.floor((count + at) / machines.length) }
  })
  const bare = new BarePods(
    cluster,
    shares.filter((share) => share.count > 0),
  )
  try {
    await bare.prepare()
    const cost = await bare.forEach(makeOne)
    await bare.forEach(removeOne)
    return cost
  } finally {
    bare.clean()
  }
}
