// The flags that limit what a command does to a project, or shows of it.
import { ingresses, jobs, namespaces, pods } from '../../../../node/client/resource-types.ts'
import { serviceOf } from '../../../../node/deploy/rollout/kinds.ts'
import type { Job } from '../../../../node/objects/generated/batch-v1.ts'
import { grantsOf } from '../../../../node/objects/team/grants.ts'
import type { FlagRow, FlagTable } from '../flag-table.ts'
import type { Probe } from '../guard.ts'
import { compose, deployed, type ProjectBench } from '../table/projects.ts'

const needing = (more: object = {}) => ({
  db: { image: 'one' },
  web: { image: 'one', depends_on: { db: { condition: 'service_started', ...more } } },
})

async function deploy(bench: ProjectBench, services: object, ...args: readonly string[]): Promise<void> {
  compose(bench, services)
  await bench.users.shoal('deploy', '--yes', ...args)
}

/** Whether a container of this service and image starts from now on. */
function starts({ project }: ProjectBench, container: string): Probe {
  const uids = async (): Promise<readonly string[]> => {
    const { items } = await project.client.resource(pods).list({ namespace: project.namespace })
    const own = items.filter((pod) => `${serviceOf(pod)}:${pod.spec?.containers[0]?.image}` === container)
    return own.map(({ metadata }) => metadata.uid ?? '')
  }
  const before = uids()
  return async () => new Set(await uids()).difference(new Set(await before)).size > 0
}

const securityOf = ({ spec }: Job) => spec?.template.spec?.containers[0]?.securityContext

const running = (flag: string, effect: string, isSo: (job: Job) => boolean): FlagRow<ProjectBench> => ({
  command: 'run',
  args: '--detach web env',
  unless: [flag],
  effect,
  arrange: async (bench) => {
    const { client, namespace } = bench.project
    await deployed(bench)
    return async () => (await client.resource(jobs).list({ namespace })).items.some(isSo)
  },
})

async function grants({ project, users }: ProjectBench, ...given: readonly string[]) {
  const { client, namespace } = project
  const labels = { 'app.kubernetes.io/managed-by': 'shoal', 'app.kubernetes.io/part-of': namespace }
  await client.resource(namespaces).create({ metadata: { name: namespace, labels } })
  await users.shoal('grant', namespace, ...given)
  users.variables.set('$PROJECT', namespace)
  return async () => grantsOf(await client.resource(namespaces).get(namespace))
}

/** See flag-table.ts. */
export const flagTable: FlagTable = {
  onProject: [
    {
      command: 'deploy',
      args: 'web --yes',
      unless: ['--no-deps'],
      effect: 'starts a dependency',
      arrange: (bench) => {
        compose(bench, needing())
        return starts(bench, 'db:one')
      },
    },
    {
      command: 'deploy',
      args: '--yes',
      unless: ['--no-host'],
      otherwise: '--host=shop.example.org',
      effect: 'serves a host',
      arrange: async (bench) => {
        const { client, namespace } = bench.project
        await deploy(bench, { web: { image: 'one', expose: [80] } }, '--host=shop.example.org')
        return async () => (await client.resource(ingresses).list({ namespace })).items.length > 0
      },
    },
    {
      command: 'deploy',
      args: '--yes',
      unless: ['--backup'],
      refusal: /SHOAL_NO_BACKUP_POLICY/,
      effect: 'starts a container although no backup can be made',
      arrange: (bench) => {
        bench.project.api.routes = { 'GET /state': async () => ({}), 'GET /backup/policy': async () => ({}) }
        compose(bench, { web: { image: 'one' } })
        return starts(bench, 'web:one')
      },
    },
    {
      command: 'rollback',
      args: '1',
      unless: ['--no-jobs'],
      rearranges: true,
      effect: 'runs a Job that writes to a volume',
      arrange: async (bench) => {
        for (const image of ['one', 'two']) {
          const depends = { assets: { condition: 'service_completed_successfully' } }
          const web = { image, volumes: ['data:/www:ro'], depends_on: depends }
          await deploy(bench, { assets: { image, volumes: ['data:/www'] }, web })
        }
        return starts(bench, 'assets:one')
      },
    },
    {
      command: 'restart',
      args: 'db',
      unless: ['--no-deps'],
      effect: 'restarts a service that depends on it',
      arrange: async (bench) => {
        await deploy(bench, needing({ restart: true }))
        return starts(bench, 'web:one')
      },
    },
    ...[
      { command: 'start', args: 'db', unless: ['--dry-run'] },
      { command: 'run', args: '--detach web env', unless: ['--no-deps'] },
    ].map((row) => ({
      ...row,
      effect: 'starts a stopped service',
      arrange: async (bench: ProjectBench) => {
        await deploy(bench, needing())
        await bench.users.shoal('stop', 'db')
        return starts(bench, 'db:one')
      },
    })),
    running('--user=1000', "runs as the image's user", (job) => securityOf(job)?.runAsUser !== 1000),
    running('--cap-drop=ALL', 'keeps capabilities', (job) => !securityOf(job)?.capabilities?.drop?.includes('ALL')),
    running('--rm', 'keeps its container', ({ spec }) => (spec?.ttlSecondsAfterFinished ?? Infinity) > 60),
    ...[
      { command: 'ls', unless: ['--filter=name=other'] },
      { command: 'ps', unless: ['--status=exited', '--filter=status=exited'] },
    ].map((row) => ({
      ...row,
      effect: 'lists what runs',
      arrange: async (bench: ProjectBench): Promise<Probe> => {
        await deployed(bench)
        return (printed) => printed.includes(row.command === 'ls' ? bench.project.namespace : 'web')
      },
    })),
    {
      command: 'grant',
      args: '$PROJECT privileged',
      unless: ['--revoke'],
      effect: 'leaves the project with the grant',
      arrange: async (bench) => {
        const read = await grants(bench, 'privileged')
        return async () => (await read())?.includes('privileged') === true
      },
    },
    {
      command: 'grant',
      args: '$PROJECT',
      unless: ['--confine'],
      rearranges: true,
      effect: 'leaves the project unconfined',
      arrange: async (bench) => {
        const read = await grants(bench)
        return async () => (await read()) === undefined
      },
    },
  ],
}
