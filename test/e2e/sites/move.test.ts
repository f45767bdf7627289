// The guide "Move to a new server", typed as it stands, while a visitor keeps asking for the shop. Needs root.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { laptopAndServer } from '../../support/docs/laptop-and-server.ts'
import { missingLines, pageBlocks } from '../../support/docs/start-page.ts'
import { officialPostgresImage } from '../../support/images/postgres-image.ts'
import { kubectlPath } from '../../support/kubectl.ts'

const blocksOf = (name: string) => pageBlocks(readFileSync(join(import.meta.dirname, '../../../docs', name), 'utf8'))

const host = 'shop.example.org'
const visit = `curl -sS -m 20 https://${host}/index.html`

describe('e2e / move to a new server', function () {
  this.timeout(900_000)
  this.bail(true)
  const { type, addDnsRecord, startServer } = laptopAndServer()
  // The shell's own input holds the commands that follow.
  const run = (commands: string): Promise<string> => type(`{\n${commands}\n} < /dev/null`, this.timeout())
  const sql = (statement: string): Promise<string> => run(`shoal exec db psql -Atc "${statement}" 2> /dev/null`)
  let newAddress: string

  before(async () => {
    const adding = run('export PATH=$PWD:$PATH; shoal add root@server.example.org')
    const [image] = await Promise.all([officialPostgresImage(), adding])
    await run(`shoal image load ${image}`)
    await run('git config --global user.name Reader; git config --global user.email you@example.org')
    await addDnsRecord(host)
    await run(blocksOf('running.md')[0]?.commands ?? '')
    await sql('insert into products select generate_series(1, 1000)')
    await run('cp ~/.kube/config ~/earlier.kubeconfig')
    newAddress = await startServer('new')
    await run(`until [ -e ~/moved ]; do ${visit}; sleep 0.2; done > ~/visits 2>&1 &`)
  })

  it('refuses to leave before there is another server', () =>
    rejects(run('ssh root@server.example.org shoal leave'), /SHOAL_LAST_PEER/))

  for (const block of blocksOf('move.md')) {
    it(block.commands.trim(), async () => {
      if (block.commands.startsWith('curl')) await addDnsRecord(host, newAddress)
      const output = await run(block.commands)
      deepEqual(missingLines(block, output), [], output)
    })
  }

  it('has failed no request', async () => {
    const visits = (await run(`touch ~/moved; wait; ${visit} >> ~/visits; cat ~/visits`)).trim().split('\n')
    deepEqual([...new Set(visits)], ['Welcome to the shop'])
    ok(visits.length > 10)
  })

  it('has all rows of the database', async () => equal(await sql('select count(*) from products'), '1000\n'))

  it("the laptop's kubeconfig works, and so does an earlier one at the new address", async () => {
    for (const flags of ['', `--kubeconfig ~/earlier.kubeconfig --server https://${newAddress}:6443`])
      equal(await run(`${kubectlPath()} ${flags} get nodes -o name`), 'node/new\n')
  })

  it('keeps port 443 for the shop when another project publishes it', async () => {
    const service = 'image: "postgres:17", init: true, entrypoint: [sleep, "1000"], healthcheck: {disable: true}'
    const ports = 'ports: [{target: 8443, published: 443, mode: host}]'
    await run(`mkdir ~/proxy; echo 'services: {proxy: {${service}, ${ports}}}' > ~/proxy/compose.yaml`)
    const refusal = /Port 443\/tcp is not opened on new: Ingress has it/
    match(await run('shoal deploy ~/proxy'), refusal)
    match(await run('shoal why -n proxy'), refusal)
    equal(await run(visit), 'Welcome to the shop\n')
  })
})
