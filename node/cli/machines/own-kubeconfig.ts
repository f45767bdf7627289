// The kubeconfig in the home of `shoal up`: an administrator's, by way of the relay, so that it holds whichever peer
// dies.
import { chmodSync, rmSync, writeFileSync } from 'node:fs'
import { controlRoutes } from '../../control/routes.ts'
import { askAny } from '../asking.ts'
import { type YardConfig, yardLayout } from './layout.ts'

/** Has one of the daemons behind `sockets` make one, and puts it in the place of the one that is there. */
export async function writeOwnKubeconfig(
  { home, apiPort }: Pick<YardConfig, 'home' | 'apiPort'>,
  sockets: readonly string[],
  timeoutMs: number,
): Promise<string> {
  const request = controlRoutes.kubeconfig.request({ query: { server: `https://127.0.0.1:${apiPort}` }, timeoutMs })
  const text = await askAny(sockets, request)
  const { kubeconfig } = yardLayout(home)
  rmSync(kubeconfig, { force: true })
  writeFileSync(kubeconfig, text, { mode: 0o600 })
  chmodSync(kubeconfig, 0o600)
  return kubeconfig
}
