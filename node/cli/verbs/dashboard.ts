// The verb that opens the dashboard: it has the daemon make a token, and puts it behind the `#` of the address, which browsers
// send to nobody. The page exchanges it for a session at once and takes it out of the address. Away from the peers it shows a
// kubeconfig's credential to the API and gets a code instead, which holds for a minute: the session has that user's rights.
import { ApiError } from '../../client/errors.ts'
import { httpTransport } from '../../client/http-transport.ts'
import { controlRoutes, type DashboardToken } from '../../control/routes.ts'
import { openInBrowser } from '../browser.ts'
import { badKubeconfig } from '../errors.ts'
import { transportOptionsOf } from '../kube-client.ts'
import type { KubeconfigAccess } from '../kubeconfig.ts'
import { readYardConfig, yardRuns } from '../machines/yard-process.ts'
import { commandForbidden, noRemoteCommands } from '../remote/errors.ts'
import { kubeconfigFlags } from '../remote/flags.ts'
import { askDaemon, findTarget, withPrintedServer } from '../target.ts'
import { type CliContext, defineVerb, type Flags, secondsFlag } from '../verb.ts'

const dashboardFlags = [['--ttl <seconds>', 'the lifetime of the session (default: 3600)'], ['--server <url>', "the API address that your browser can reach (default: the kubeconfig's or this node's)"], ['--no-open', 'only print the address'], ...kubeconfigFlags] as const
type DashboardFlags = Flags<typeof dashboardFlags>

/** Longest and default life of a token for the dashboard. */
export const dashboardLife = { defaultSeconds: 3_600, leastSeconds: 600, mostSeconds: 43_200 } as const

export function askToken(context: CliContext, flags: DashboardFlags): Promise<DashboardToken> {
  const ttlSeconds = secondsFlag(flags, 'ttl', dashboardLife.defaultSeconds, dashboardLife.leastSeconds, dashboardLife.mostSeconds)
  return askDaemon(context, flags, controlRoutes.dashboardToken.request({ body: { ttlSeconds } }))
}

/** Machines of `shoal up` are reached through the relay on loopback; others as they say. */
function addressOf(context: CliContext, flags: DashboardFlags, answered: string): string {
  if (flags.server !== undefined) return flags.server.replace(/\/+$/, '')
  const config = flags.dataDir !== undefined || !yardRuns(context.home) ? undefined : readYardConfig(context.home)
  return config === undefined ? answered : `https://127.0.0.1:${config.apiPort}`
}

/** An address that signs in, and until when the session lasts. */
interface Door {
  readonly url: string
  readonly expires: string
}

async function byDaemon(context: CliContext, flags: DashboardFlags, reachedAt: (answered: string) => string): Promise<Door> {
  const { token, expires, address } = await askToken(context, flags)
  return { url: `${reachedAt(address)}/dashboard/#token=${token}`, expires }
}

/** By a person's credential for a code, so that it stays out of the browser; or by the token of a service account itself. */
async function byKubeconfig(access: KubeconfigAccess, flags: DashboardFlags): Promise<Door> {
  const ttlSeconds = secondsFlag(flags, 'ttl', dashboardLife.defaultSeconds, dashboardLife.leastSeconds, dashboardLife.mostSeconds)
  const file = flags.kubeconfig ?? `for ${access.server}`
  const { server, certificate, key, token, renewedToken } = access
  const address = flags.server !== undefined ? flags.server.replace(/\/+$/, '') : server
  const byToken = { url: `${address}/dashboard/#token=${token}`, expires: 'the end of its token' }
  if (token !== undefined && !token.startsWith('shoal.') && renewedToken === undefined) return byToken
  if (token === undefined && (certificate === undefined || key === undefined)) throw badKubeconfig.make({ file, reason: 'its user has neither a client certificate nor a token' })
  const transport = httpTransport(transportOptionsOf({ ...access, server: address }))
  try {
    const { code, expires } = (await transport.send({ method: 'POST', path: '/dashboard/code', body: { ttlSeconds } })) as { readonly code: string; readonly expires: string }
    return { url: `${address}/dashboard/#code=${code}`, expires }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    // A program may give the token of a service account too. If the token is bad, the page says so.
    if (error.code === 401 && token !== undefined && renewedToken !== undefined) return byToken
    throw badKubeconfig.make({ file, reason: error.message }, error)
  } finally {
    await transport.close()
  }
}

async function doorOf(context: CliContext, flags: DashboardFlags): Promise<Door> {
  const isNamed = flags.kubeconfig !== undefined
  const target = isNamed ? { ...flags, dataDir: undefined, peer: undefined } : withPrintedServer(context, flags)
  const access = await findTarget(context, target)
  if (access === undefined) return byDaemon(context, target, (answered) => addressOf(context, flags, answered))
  if (isNamed || access.certificate === undefined) return byKubeconfig(access, flags)
  try {
    // Unlike a code, a token also signs in without a quorum.
    return await byDaemon(context, target, () => access.server)
  } catch (error) {
    if (!commandForbidden.is(error) && !noRemoteCommands.is(error)) throw error
    return byKubeconfig(access, flags)
  }
}

export const dashboardVerb = defineVerb({
  usage: 'dashboard',
  summary: 'open the dashboard in your browser, already signed in',
  flags: dashboardFlags,
  examples: ['shoal dashboard', 'shoal dashboard --server https://peer-2.example:6443 --no-open', 'shoal dashboard --kubeconfig ~/.kube/config'],
  run: async (context, _args, flags) => {
    const { url, expires } = await doorOf(context, flags)
    context.out(url)
    context.err(`the session is valid until ${expires}; your browser does not trust the cluster's CA, and will show a warning once`)
    if (flags.open !== false) openInBrowser(context, url)
    return 0
  },
})
