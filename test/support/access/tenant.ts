// The column of the access table for a project's credential. Its project `blog` was deployed by an administrator, with a
// host folder and a port.
import { equal, match, ok } from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { type Family, familyOf } from '../../../node/objects/services/ip-families.ts'
import type { CommandResult } from '../clusters/cluster.ts'
import type { Part, World } from './world.ts'

const refusal = /has no grant for|cannot \w+ resource/
const netRawBit = 1 << 13

/** The file with the project's credential. */
export const kubeconfigOf = (world: World): string => join(world.folder, 'blog.kubeconfig')

const kubectl = (world: World, ...args: readonly string[]): Promise<CommandResult> =>
  world.cluster.kubectl.run(['--kubeconfig', kubeconfigOf(world), ...args])

function composeOf({ server }: World, more: object = {}): object {
  const web = {
    image: 'busybox',
    command: ['sh', '-c', 'trap exit TERM; echo blog > /www/index.html; httpd -f -p 80 -h /www & wait'],
    ports: ['8100:80'],
    volumes: ['/run/blog:/www'],
    deploy: { placement: { constraints: [`node.hostname == ${server}`] } },
  }
  return { services: { web: { ...web, ...more } } }
}

/** Throws if the command failed for another reason than its rights. */
function isAllowed({ status, stderr }: CommandResult): boolean {
  if (status !== 0) match(stderr, refusal)
  return status === 0
}

async function deploys(world: World, more: object): Promise<boolean> {
  try {
    await world.deploy('blog', composeOf(world, more), kubeconfigOf(world))
    return true
  } catch (error) {
    match(String(error), refusal)
    return false
  }
}

async function runsPod(world: World, spec: object): Promise<boolean> {
  const overrides = `--overrides=${JSON.stringify({ spec })}`
  return isAllowed(await kubectl(world, 'run', 'probe', '--image=busybox', '--dry-run=server', overrides))
}

async function inContainer(world: World, script: string): Promise<string> {
  const { status, stdout, stderr } = await kubectl(world, 'exec', 'deployment/web', '--', 'sh', '-c', script)
  equal(status, 0, stderr)
  return stdout
}

async function reachesPod(world: World, family: Family, ...selection: readonly string[]): Promise<boolean> {
  const { items } = await world.cluster.get<{ items: readonly Pod[] }>('pods', ...selection)
  const found = items.flatMap(({ status }) => status?.podIPs ?? []).find(({ ip }) => familyOf(ip) === family)
  ok(found)
  const host = family === 'IPv6' ? `[${found.ip}]` : found.ip
  return (await inContainer(world, `timeout 3 wget -qO- 'http://${host}/' || true`)) === 'hello\n'
}

async function setUp(world: World): Promise<void> {
  const { status, stdout, stderr } = await world.shoal(['user', 'add', 'blog-ci', '--project', 'blog'])
  equal(status, 0, stderr)
  match(stderr, /Grants of blog: folder=\/run\/blog, port=8100$/m)
  await writeFile(kubeconfigOf(world), stdout)
  ok(isAllowed(await world.shoal(['restart', '--project-name', 'blog'], kubeconfigOf(world))))
}

/** See the head of this file. */
export function tenantPart(world: World): Part {
  const byComposeOrKubectl = (service: object, spec: object) => ({
    credential: async () => (await deploys(world, service)) || runsPod(world, spec),
  })
  const containers = (more: object): object => ({ containers: [{ name: 'probe', image: 'busybox', ...more }] })
  const path = '/var/lib/shoal/volumes'
  return {
    prepare: async () => void (await world.deploy('blog', composeOf(world))),
    setUp: () => setUp(world),
    rows: {
      'Connect to an unpublished port of a project': {
        credential: (family) => reachesPod(world, family, '--namespace=shop', '--selector=app.kubernetes.io/name=db'),
      },
      'Connect to a Pod without a network policy, or to its cluster IP': {
        credential: (family) => reachesPod(world, family, `--selector=plain=${world.server}`),
      },
      'Deploy its own project, with the granted folders and ports': {
        credential: async (family) =>
          (await deploys(world, {})) &&
          (await runsPod(world, {})) &&
          (await world.get('stranger', world.address(world.server, family), 8100)) === 'blog\n',
      },
      'Mount another host folder': byComposeOrKubectl(
        { volumes: [`${path}:/www`] },
        { volumes: [{ name: 'all', hostPath: { path } }] },
      ),
      'Publish another port': byComposeOrKubectl(
        { ports: ['8101:80'] },
        containers({ ports: [{ containerPort: 80, hostPort: 8101 }] }),
      ),
      'Run a privileged container': byComposeOrKubectl(
        { privileged: true },
        containers({ securityContext: { privileged: true } }),
      ),
      "Use a node's network": byComposeOrKubectl({ network_mode: 'host' }, { hostNetwork: true }),
      "Read another project's Secrets": {
        credential: async () => isAllowed(await kubectl(world, 'get', 'secrets', '--namespace=shop')),
      },
    },
    checks: {
      'a confined container has no raw sockets': async () => {
        const [, mask] = /CapBnd:\s+(\w+)/.exec(await inContainer(world, 'cat /proc/1/status')) ?? []
        ok(mask)
        equal(Number.parseInt(mask, 16) & netRawBit, 0)
      },
    },
  }
}
