// The check with which `shoal add` ends: it gives new machines time, and fails only for what was tried.
import { match, rejects } from 'node:assert/strict'
import type { PodNetworkCheck } from '../../../../node/base/control.ts'
import { checkNetwork } from '../../../../node/cli/adding/check-network.ts'
import { stepFailed } from '../../../../node/cli/adding/errors.ts'

const good: PodNetworkCheck = { node: 'a', dns: true, service: true, pods: [{ node: 'b', packets: 'large' }] }
const bad = { ...good, dns: false }

async function printed(...rounds: PodNetworkCheck[]): Promise<string> {
  const lines: string[] = []
  const run = async (): Promise<string> => {
    if (rounds.length === 0) throw stepFailed.make({ host: 'a', step: 'check', reason: 'no daemon' })
    return JSON.stringify({ podNetwork: [rounds.shift()] })
  }
  await checkNetwork([{ host: 'a', run }], { step: (line) => void lines.push(line) }, () => Promise.resolve())
  return lines.join('\n')
}

describe('cli / adding / check of the network', () => {
  it('waits for a network that is coming up', async () => {
    match(await printed({ node: 'a', unchecked: 'it starts' }, bad, good), /on other nodes work$/)
  })

  it('fails if it stays broken', () => rejects(printed(bad, bad, bad), /Pods on a cannot resolve names/))

  it('does not fail if it could not look', async () => match(await printed(), /not checked, because .*no daemon$/))
})
