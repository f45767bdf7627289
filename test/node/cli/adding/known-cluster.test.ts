// When `shoal add` takes the current context of the kubeconfig for the cluster to join.
import { equal, fail, match } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Choice, chooseContext } from '../../../../node/cli/adding/known-cluster.ts'

describe('cli / adding / known cluster', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-known-'))
  after(() => rmSync(folder, { recursive: true }))

  function chosen(choice: Partial<Choice>, cluster = 'shoal-12345678'): Promise<string | undefined> {
    const file = join(folder, 'config')
    const contexts = [{ name: 'home', context: { cluster } }]
    const clusters = [{ name: cluster, cluster: { server: 'https://192.0.2.1:6443' } }]
    writeFileSync(file, JSON.stringify({ 'current-context': 'home', contexts, clusters }))
    return chooseContext({ files: [file], hostAddresses: [], mustJoin: false, confirm: fail, say: fail, ...choice })
  }

  it('goes by the answer on a terminal, and does not ask for guests', async () => {
    equal(await chosen({ confirm: () => Promise.resolve(true) }), 'home')
    equal(await chosen({ confirm: () => Promise.resolve(false) }), undefined)
    equal(await chosen({ mustJoin: true }), 'home')
  })

  it('makes a new cluster for a script, and names the flag', async () => {
    let said = ''
    equal(await chosen({ confirm: undefined, say: (line) => (said += line) }), undefined)
    match(said, /--context home$/)
  })

  it('does not ask without a Shoal cluster, or if its server is the new machine', async () => {
    equal(await chosen({ files: [] }), undefined)
    equal(await chosen({}, 'docker-desktop'), undefined)
    equal(await chosen({ hostAddresses: ['192.0.2.1'] }), undefined)
  })
})
