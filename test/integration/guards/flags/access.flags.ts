// The flags that limit a credential or an invitation, a setting, or what the audit log and `why` show.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ifAlreadyExists, ifNotFound } from '../../../../node/client/errors.ts'
import { ingressClasses, ingresses, secrets } from '../../../../node/client/resource-types.ts'
import { ownIngressClass } from '../../../../node/objects/services/ingress-class.ts'
import { listInvitations } from '../../../../node/peer/joining/invitations.ts'
import { eventually } from '../../../support/eventually.ts'
import { bearing } from '../../../support/identity/team.ts'
import type { NodeBench } from '../benches/node.ts'
import type { FlagRow, FlagTable } from '../flag-table.ts'
import type { Probe } from '../guard.ts'
import { passesSecond } from './time.ts'

const secretsOfSystem = '/api/v1/namespaces/kube-system/secrets'
const halfHourMs = 1_800_000

/** Whether the kubeconfig in this text can read the Secrets of kube-system. */
async function isMighty({ api }: NodeBench, text: string): Promise<boolean> {
  const token = /token: (\S+)/.exec(text)?.[1] ?? ''
  return (await api.http('GET', secretsOfSystem, { anonymous: true, headers: bearing(token) })).status === 200
}

/** By the expiry time that the cluster has answered. */
const lastsLong: Probe = (printed) => Date.parse(/until (\S+Z)/.exec(printed)?.[1] ?? '') > Date.now() + halfHourMs

const addingUser = (flag: string, rest: Pick<FlagRow<NodeBench>, 'args' | 'otherwise'>): FlagRow<NodeBench> => ({
  command: 'user add',
  unless: [flag],
  effect: 'gives access to all Secrets',
  arrange: (node) => (printed) => isMighty(node, printed),
  ...rest,
})

const inviting = (flag: string, effect: string, isSo: (one: { role: string; expires: string }) => boolean) => ({
  command: 'token create',
  unless: [flag],
  effect,
  arrange: ({ self }: NodeBench): Probe => {
    const earlier = listInvitations(self.store).map(({ id }) => id)
    return () => listInvitations(self.store).some((one) => !earlier.includes(one.id) && isSo(one))
  },
})

/** The command stores a Secret, and waits for a controller that does not run. */
const settingUp = (command: string, args: string, flag: string, value: string): FlagRow<NodeBench> => ({
  command,
  args,
  role: 'administrator',
  unless: [flag],
  waits: true,
  rearranges: true,
  effect: `stores a setting without ${value}`,
  arrange: async ({ client, users }) => {
    const name = `shoal-${command.split(' ')[0]}`
    const api = client.resource(secrets)
    writeFileSync(join(users.folder, 'token'), 'secret')
    await api.delete(name, 'kube-system').catch(ifNotFound(undefined))
    const read = async () => (await api.get(name, 'kube-system').catch(ifNotFound(undefined)))?.data
    const lacksValue = async () => !Object.values((await read()) ?? {}).some((text) => atob(text).includes(value))
    return Object.assign(lacksValue, { hasActed: async () => (await read()) !== undefined })
  },
})

const dnsArgs = '--provider=cloudflare --token-file=token'

/** See flag-table.ts. */
export const flagTable: FlagTable = {
  onNode: [
    addingUser('--role=view', { args: 'ann', otherwise: '--role=cluster-admin' }),
    addingUser('--project=shop', { args: 'bob', otherwise: '--role=cluster-admin' }),
    addingUser('--namespace=default', { args: 'cat --role=cluster-admin' }),
    {
      command: 'user add',
      args: 'dan --role=view',
      unless: ['--for=20m'],
      effect: 'gives access for long',
      arrange: () => lastsLong,
    },
    {
      command: 'user revoke',
      args: 'lead',
      unless: ['--issued'],
      rearranges: true,
      effect: 'leaves what was issued through the kubeconfig valid',
      arrange: async (node) => {
        const { users } = node
        writeFileSync(join(users.folder, 'lead'), await users.shoal('user add', 'lead', '--role=cluster-admin'))
        const issued = await users.shoal('user add', 'aide', '--role=cluster-admin', '--kubeconfig=lead')
        const invitations = listInvitations(node.self.store).length
        await users.shoal('token create', '--kubeconfig=lead')
        return async () => (await isMighty(node, issued)) || listInvitations(node.self.store).length > invitations
      },
    },
    inviting('--guest', 'invites a full peer', ({ role }) => role !== 'guest'),
    inviting('--witness', 'invites a full peer', ({ role }) => role !== 'witness'),
    inviting('--ttl=600', 'invites for long', ({ expires }) => Date.parse(expires) > Date.now() + halfHourMs),
    {
      command: 'dashboard',
      args: '--no-open',
      unless: ['--ttl=600'],
      effect: 'signs in for long',
      arrange: () => lastsLong,
    },
    {
      command: 'audit log',
      unless: [
        ...['--since=1s', '--until=1h', '--tail=0', '--user=nobody', '--verb=delete', '--namespace=default'],
        ...['--resource=pods', '--name=other', '--id=other', '--failed'],
      ],
      effect: 'shows an earlier request',
      arrange: async ({ users, api }) => {
        await users.shoal('audit setup')
        const body = JSON.stringify({ metadata: { name: 'audited' } })
        await api.http('POST', secretsOfSystem, { headers: { 'content-type': 'application/json' }, body })
        await eventually('the entry', async () => (await users.shoal('audit log')).includes('audited'))
        await passesSecond()
        return (printed) => printed.includes('audited')
      },
    },
    {
      command: 'why',
      unless: ['--namespace=kube-public'],
      effect: 'explains a problem in the namespace default',
      arrange: async ({ client }) => {
        const spec = { defaultBackend: { service: { name: 'absent', port: { number: 80 } } } }
        await client.resource(ingresses).create({ metadata: { name: 'astray', namespace: 'default' }, spec })
        return (printed) => printed.includes('astray')
      },
    },
    {
      command: 'ingress',
      args: '--trusted-proxies=192.0.2.10',
      unless: ['--dry-run'],
      effect: 'trusts a proxy',
      arrange: async (node) => {
        const own = { metadata: { name: ownIngressClass }, spec: { controller: 'shoal.dev/ingress' } }
        await node.client.resource(ingressClasses).create(own).catch(ifAlreadyExists(undefined))
        return node.changes(`/apis/networking.k8s.io/v1/ingressclasses/${ownIngressClass}`)
      },
    },
    settingUp('acme setup', '--email=ann@example.org', '--directory=staging', 'staging'),
    settingUp('dns setup', `${dnsArgs} --domain=example.org`, '--allow=assigned', 'assigned'),
    { ...settingUp('dns setup', dnsArgs, '--domain=lab.example.org', 'lab.'), otherwise: '--domain=example.org' },
  ],
}
