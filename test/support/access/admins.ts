// The cells of the access table for a revoked administrator, and for outsiders without a credential. The lost kubeconfig
// is made before an upgrade, and used from the Internet.
import { equal, match } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { readKubeconfig } from '../../../node/cli/kubeconfig.ts'
import { certificateId } from '../../../node/identity/credentials.ts'
import type { Family } from '../../../node/objects/services/ip-families.ts'
import { kubeconfigOf } from './tenant.ts'
import type { Outsider, Part, World } from './world.ts'

const secrets = '/api/v1/namespaces/shop/secrets'
const newKubeconfig = '/shoal/control/kubeconfig'

/** The curl options that send a kubeconfig's credential. */
async function credentialIn({ cluster }: World, kubeconfig: string): Promise<readonly string[]> {
  const { certificate, key, token } = await readKubeconfig(kubeconfig)
  return token === undefined
    ? ['--cert', cluster.file('client.pem', `${certificate}${key}`)]
    : ['--oauth2-bearer', token]
}

/** See the head of this file. */
export function adminsPart(world: World): Part {
  let lost: string
  const revoked: string[] = []

  async function shoal(args: readonly string[], kubeconfig?: string): Promise<string> {
    const { status, stdout, stderr } = await world.shoal(args, kubeconfig)
    equal(status, 0, stderr)
    return stdout
  }

  async function isServed(client: Outsider, family: Family, path: string, kubeconfig?: string): Promise<boolean> {
    const address = world.address(client === 'lan' ? world.box : world.server, family)
    const url = `https://${family === 'IPv6' ? `[${address}]` : address}:6443${path}`
    const credential = kubeconfig === undefined ? [] : await credentialIn(world, kubeconfig)
    const options = ['-skgm20', '--noproxy', '*', '-o', '/dev/null', '-w', '%{http_code}']
    const { stdout } = await world.run(client, 'curl', ...options, ...credential, url)
    // The API does not listen on IPv6.
    match(stdout, family === 'IPv6' ? /^000$/ : /^(200|401|403)$/)
    return stdout === '200'
  }

  const rowOf = (path: string): Part['rows'][string] => ({
    stranger: (family) => isServed('stranger', family, path),
    lan: (family) => isServed('lan', family, path),
    revoked: async (family) => {
      for (const kubeconfig of revoked) if (await isServed('stranger', family, path, kubeconfig)) return true
      return false
    },
  })

  return {
    prepare: async () => {
      lost = world.cluster.file('lost', await shoal(['kubeconfig'], world.cluster.kubeconfig))
    },
    setUp: async () => {
      const id = certificateId(new X509Certificate((await readKubeconfig(lost)).certificate ?? ''))
      match(await shoal(['user', 'list']), new RegExp(`shoal-admin +${id}`))
      const child = world.cluster.file('child', await shoal(['kubeconfig'], lost))
      const person = world.cluster.file('eve', await shoal(['user', 'add', 'eve', '--role', 'cluster-admin'], child))
      revoked.push(lost, child, person)
      for (const kubeconfig of revoked) equal(await isServed('stranger', 'IPv4', secrets, kubeconfig), true)
      await shoal(['user', 'revoke', id, '--issued'])
    },
    rows: {
      "Read another project's Secrets": rowOf(secrets),
      'Get an admin kubeconfig': {
        ...rowOf(newKubeconfig),
        credential: (family) => isServed('stranger', family, newKubeconfig, kubeconfigOf(world)),
      },
    },
    checks: {
      'the owner gets a kubeconfig where the API listens': async (family) =>
        equal(await isServed('stranger', family, newKubeconfig, world.cluster.kubeconfig), family === 'IPv4'),
    },
  }
}
