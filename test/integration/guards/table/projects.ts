// The commands that replace, stop or delete a deployed project.
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { deployments, persistentVolumeClaims, pods } from '../../../../node/client/resource-types.ts'
import { readStoredLogin } from '../../../../node/deploy/registries/stored-logins.ts'
import { oneOffLabel } from '../../../../node/objects/pods/projects.ts'
import type { DeployBench } from '../../../support/projects/deploy-bench.ts'
import type { Users } from '../benches/users.ts'
import type { Guard, Probe } from '../guard.ts'

/** The real API server and controllers, with a new project. */
export interface ProjectBench {
  readonly project: DeployBench
  readonly users: Users
}

const role = 'administrator'
const web = { image: 'one' }
const mounting = (subpath: string) => ({
  ...web,
  volumes: [{ type: 'volume', source: 'data', target: '/data', volume: { subpath } }],
})

/** Writes the project's file, and goes into its folder. */
export function compose({ project, users }: ProjectBench, services: object): void {
  project.write('compose.yaml', JSON.stringify({ services, volumes: { data: {} } }))
  users.folder = project.folder
}

/** Deploys a service, and tells whether its workload changes after that. */
export async function deployed(bench: ProjectBench, service: object = web): Promise<Probe> {
  const { client, namespace } = bench.project
  compose(bench, { web: service })
  await bench.users.shoal('deploy', '--yes')
  const specs = async () => (await client.resource(deployments).list({ namespace })).items.map(({ spec }) => spec)
  const before = await specs()
  return async () => !isDeepStrictEqual(await specs(), before)
}

/** The same, and goes on in another application's folder of the same name. */
async function deployedElsewhere(bench: ProjectBench): Promise<Probe> {
  const { project, users } = bench
  const hasChanged = await deployed(bench)
  compose(bench, { web: { image: 'two' } })
  users.folder = join(users.command.directory, project.namespace)
  cpSync(project.folder, users.folder, { recursive: true })
  return hasChanged
}

/** Each row gets a project of its own. */
export const projectGuards: readonly Guard<ProjectBench>[] = [
  {
    command: 'deploy',
    role,
    needs: ['--yes'],
    unless: ['--dry-run', '--diff'],
    effect: 'replaces another application of the same name',
    arrange: deployedElsewhere,
  },
  {
    command: 'deploy',
    role,
    needs: ['--yes'],
    effect: 'removes all services of a project',
    arrange: async (bench) => {
      const hasChanged = await deployed(bench)
      compose(bench, { other: web })
      return hasChanged
    },
  },
  {
    command: 'deploy',
    args: '--yes',
    role,
    needs: ['--with-registry-auth'],
    unless: ['--dry-run', '--diff'],
    effect: "stores the user's registry login",
    arrange: (bench) => {
      const folder = join(bench.users.command.directory, '.docker')
      mkdirSync(folder)
      writeFileSync(
        join(folder, 'config.json'),
        JSON.stringify({ auths: { 'registry.test': { auth: btoa('ann:secret') } } }),
      )
      compose(bench, { web: { image: 'registry.test/web' } })
      return async () => (await readStoredLogin(bench.project, 'registry.test')) !== undefined
    },
  },
  {
    command: 'rollback',
    role,
    needs: ['--yes'],
    effect: 'mounts another subfolder of a volume',
    arrange: async (bench) => {
      await deployed(bench, mounting('old'))
      return deployed(bench, mounting('new'))
    },
  },
  {
    command: 'undeploy',
    role,
    needs: ['--yes'],
    effect: 'removes another application of the same name',
    arrange: deployedElsewhere,
  },
  {
    command: 'undeploy',
    role,
    needs: ['--volumes', '--yes'],
    effect: 'deletes the volumes',
    arrange: async (bench) => {
      const { client, namespace } = bench.project
      await deployed(bench, mounting('old'))
      return async () => {
        const { items } = await client.resource(persistentVolumeClaims).list({ namespace })
        return items.every(({ metadata }) => metadata.deletionTimestamp !== undefined)
      }
    },
  },
  { command: 'stop', role, unless: ['--dry-run'], effect: 'ends containers', arrange: deployed },
  { command: 'restart', role, unless: ['--dry-run'], effect: 'replaces containers', arrange: deployed },
  { command: 'scale', args: 'web=0', role, unless: ['--dry-run'], effect: 'ends containers', arrange: deployed },
  {
    command: 'run',
    args: '--detach web env',
    role,
    effect: "runs a command with a service's Secrets",
    arrange: async (bench) => {
      const { client, namespace } = bench.project
      await deployed(bench)
      return async () => (await client.resource(pods).list({ namespace, labelSelector: oneOffLabel })).items.length > 0
    },
  },
]
