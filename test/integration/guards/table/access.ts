// The commands that give out or revoke credentials, delete settings, or look into containers and logs.
import { X509Certificate } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseKubeconfig } from '../../../../node/cli/kubeconfig.ts'
import { ifNotFound } from '../../../../node/client/errors.ts'
import {
  configMaps,
  deployments,
  namespaces,
  pods,
  secrets,
  serviceAccounts,
} from '../../../../node/client/resource-types.ts'
import { certificateId } from '../../../../node/identity/credentials.ts'
import { secretOf } from '../../../../node/notify/model/receivers.ts'
import { listInvitations } from '../../../../node/peer/joining/invitations.ts'
import { readDnsSettings, settingsData } from '../../../../node/public-dns/model/settings.ts'
import { type DnsStatus, statusData } from '../../../../node/public-dns/model/status.ts'
import { eventually } from '../../../support/eventually.ts'
import { converted } from '../../../support/projects/folders.ts'
import type { NodeBench } from '../benches/node.ts'
import type { Guard, Probe } from '../guard.ts'

const role = 'administrator'
const namespace = 'kube-system'
const settings = `/api/v1/namespaces/${namespace}`
const host = 'app.example.org'

const prints = (pattern: RegExp) => (): Probe => (printed) => pattern.test(printed)

function changesInvitations({ self }: NodeBench): Probe {
  const before = listInvitations(self.store).length
  return () => listInvitations(self.store).length !== before
}

/** Sets up public DNS anew, and tells whether its Secret or its ConfigMap changes. */
const changesDns =
  (resource: 'secrets' | 'configmaps') =>
  async (node: NodeBench): Promise<Probe> => {
    const { client } = node
    const metadata = { namespace, name: 'shoal-dns' }
    const domains = ['example.org']
    const status: DnsStatus = {
      version: 1,
      cluster: 'test',
      revision: '',
      writes: 0,
      domains,
      nodes: [],
      challenges: [],
      hosts: [{ host, namespace: 'shop', scope: 'public', state: 'unmanaged', addresses: [] }],
      alarm: { level: 'broken', reason: 'RecordsChanged', what: '', remedy: '' },
    }
    const data = settingsData({ ...readDnsSettings(undefined), domains, assignments: new Map([[host, 'shop']]) })
    await client.resource(secrets).delete(metadata.name, namespace).catch(ifNotFound(undefined))
    await client.resource(configMaps).delete(metadata.name, namespace).catch(ifNotFound(undefined))
    await client.resource(secrets).create({ metadata, data })
    await client.resource(configMaps).create({ metadata, data: statusData(status) })
    return node.changes(`${settings}/${resource}/${metadata.name}`)
  }

/** Creates a project with a running Pod, and tells whether the kubelet gets this request for it. */
export const reachesContainer =
  (project: string, request: string) =>
  async (node: NodeBench): Promise<Probe> => {
    const { client } = node
    const { objects } = converted(JSON.stringify({ name: project, services: { web: { image: 'one' } } })).conversion
    const inProject = (name: string) => ({ name, namespace: project })
    for (const deployment of objects.filter((object) => object.kind === 'Deployment')) {
      const { metadata, spec } = deployment.spec?.template ?? {}
      await client.resource(namespaces).create({ metadata: { name: project, labels: deployment.metadata.labels } })
      await client.resource(serviceAccounts).create({ metadata: inProject('default') })
      await client.resource(deployments).create(deployment)
      await client
        .resource(pods)
        .create({ metadata: { ...metadata, ...inProject('web') }, spec: { containers: [], ...spec, nodeName: 'ant' } })
    }
    const container = {
      name: 'web',
      image: 'one',
      imageID: '',
      containerID: 'containerd://1',
      ready: true,
      restartCount: 0,
      state: { running: {} },
    }
    const status = { phase: 'Running', containerStatuses: [container] }
    await client.resource(pods).patch('web', project, { status }, { subresource: 'status' })
    return node.reachesKubelet(`${request}/${project}/web`)
  }

/** They share one node. */
export const accessGuards: readonly Guard<NodeBench>[] = [
  {
    command: 'kubeconfig',
    role: 'owner',
    routes: ['GET /kubeconfig'],
    effect: 'prints an admin certificate',
    arrange: prints(/client-key-data/),
  },
  {
    command: 'dashboard',
    args: '--no-open',
    role: 'owner',
    effect: "prints a session with the admin certificate's rights",
    arrange: () => (printed) =>
      printed.split('.').some((part) => Buffer.from(part, 'base64url').includes('system:masters')),
  },
  {
    command: 'token create',
    args: '--dashboard',
    routes: ['POST /dashboard-token'],
    role: 'owner',
    effect: "prints an administrator's token",
    arrange: prints(/eyJ[\w-]+\.[\w-]+\./),
  },
  { command: 'token create', role, routes: ['POST /tokens'], effect: 'lets a node join', arrange: changesInvitations },
  {
    command: 'token create',
    args: '--ttl 2d',
    role: 'owner',
    effect: 'lets a node join for more than a day',
    arrange: changesInvitations,
  },
  {
    command: 'token delete',
    args: '$ID',
    role,
    routes: ['DELETE /tokens/*'],
    effect: 'revokes an invitation',
    arrange: async (node) => {
      await node.users.shoal('token create')
      node.users.variables.set('$ID', listInvitations(node.self.store)[0]?.id ?? '')
      return changesInvitations(node)
    },
  },
  { command: 'user add', args: 'ann --role view', role, effect: 'prints a kubeconfig', arrange: prints(/token: \S+/) },
  {
    command: 'user revoke',
    args: 'bob',
    role,
    effect: 'revokes a kubeconfig',
    arrange: async ({ users }) => {
      await users.shoal('user add', 'bob', '--role', 'view')
      return async () => !(await users.shoal('user list')).includes('bob')
    },
  },
  {
    command: 'user revoke',
    args: 'shoal-admin --issued',
    role,
    effect: 'revokes admin kubeconfigs',
    arrange: async ({ users }) => {
      await users.shoal('kubeconfig')
      return async () => !(await users.shoal('user list')).includes('shoal-admin')
    },
  },
  {
    command: 'grant',
    args: 'granted privileged',
    role,
    effect: 'lets a confined project run privileged Pods',
    arrange: async (node) => {
      const labels = { 'app.kubernetes.io/managed-by': 'shoal', 'app.kubernetes.io/part-of': 'granted' }
      await node.client.resource(namespaces).create({ metadata: { name: 'granted', labels } })
      return node.changes('/api/v1/namespaces/granted')
    },
  },
  {
    command: 'user revoke',
    args: '$ID --kubeconfig own.kubeconfig',
    needs: ['--yes'],
    effect: 'revokes the admin kubeconfig in use',
    arrange: async ({ users, api }) => {
      const { ca, certificate = '', key = '' } = await parseKubeconfig(await users.shoal('kubeconfig'), 'own')
      const own = { certificate, privateKey: key }
      api.server.renew({ ...(await api.serving()), clientCa: api.authority.certificate + ca })
      writeFileSync(join(users.folder, 'own.kubeconfig'), api.kubeconfig(own))
      users.variables.set('$ID', certificateId(new X509Certificate(certificate)))
      return async () => (await api.http('GET', '/api', { as: own })).status === 401
    },
  },
  {
    command: 'oidc remove',
    role,
    effect: "ends the sessions of a provider's users",
    arrange: async (node) => {
      const config = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration', jwt: [] }
      const metadata = { namespace, name: 'shoal-authentication' }
      await node.client.resource(configMaps).create({ metadata, data: { 'config.yaml': JSON.stringify(config) } })
      return node.changes(`${settings}/configmaps/${metadata.name}`)
    },
  },
  {
    command: 'audit log',
    role: 'viewer',
    effect: 'shows who did what',
    arrange: async ({ users, api }) => {
      await users.shoal('audit setup')
      await api.http('DELETE', `${settings}/secrets/audited`)
      await eventually('the entry', async () => (await users.shoal('audit log')).includes('audited'))
      return (printed) => printed.includes('audited')
    },
  },
  {
    command: 'why',
    args: '--since 1h --json',
    role,
    routes: ['GET /problems'],
    effect: 'shows the past problems of all namespaces',
    arrange: prints(/"problems":/),
  },
  {
    command: 'audit off',
    role,
    effect: 'ends the audit log',
    arrange: async (node) => {
      await node.users.shoal('audit setup')
      return node.changes(`${settings}/configmaps/shoal-audit`)
    },
  },
  {
    command: 'notify remove',
    args: 'pager',
    role,
    effect: 'deletes a receiver',
    arrange: async (node) => {
      const receiver = secretOf({
        name: 'pager',
        type: 'webhook',
        url: 'https://pager.test',
        to: [],
        from: '',
        ca: '',
        everySeconds: 0,
      })
      await node.client.resource(secrets).create(receiver)
      return node.changes(`${settings}/secrets/${receiver.metadata.name}`)
    },
  },
  {
    command: 'acme remove',
    role,
    needs: ['--yes'],
    effect: "deletes the account's key",
    arrange: async (node) => {
      await node.client.resource(secrets).create({ metadata: { namespace, name: 'shoal-acme' } })
      return node.changes(`${settings}/secrets/shoal-acme`)
    },
  },
  {
    command: 'dns adopt',
    args: host,
    role,
    needs: ['--yes'],
    waits: true,
    effect: 'has the records of others replaced',
    arrange: changesDns('configmaps'),
  },
  {
    command: 'dns resume',
    role,
    needs: ['--yes'],
    effect: 'forgets which records were lost',
    arrange: changesDns('configmaps'),
  },
  {
    command: 'dns assign',
    args: `${host} default`,
    role,
    effect: 'gives a host to another namespace',
    arrange: changesDns('secrets'),
  },
  { command: 'dns unassign', args: host, role, effect: 'frees a reserved host', arrange: changesDns('secrets') },
  {
    command: 'dns remove',
    role,
    needs: ['--yes'],
    effect: "deletes the provider's token",
    arrange: changesDns('secrets'),
  },
  {
    command: 'logs',
    args: '-p logs web',
    role: 'viewer',
    effect: "reads a container's log",
    arrange: reachesContainer('logs', '/containerLogs'),
  },
  {
    command: 'exec',
    args: '-p exec --no-interactive web env',
    role,
    effect: 'enters a container',
    arrange: reachesContainer('exec', '/exec'),
  },
  {
    command: 'cp',
    args: '-p cp web:/data copy',
    role,
    effect: "reads a container's files",
    arrange: reachesContainer('cp', '/exec'),
  },
  {
    command: 'port-forward',
    args: '-p forward web :80',
    role,
    effect: 'connects to a private port',
    arrange: reachesContainer('forward', '/portForward'),
  },
  {
    command: 'access-log',
    role: 'viewer',
    effect: "reads visitors' addresses",
    arrange: (node) => node.reachesKubelet('GET /shoal/'),
  },
]
