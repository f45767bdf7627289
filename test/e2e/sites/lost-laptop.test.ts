// The guide "If your laptop is lost", typed as it stands, while the lost kubeconfig follows a log. Needs root.
import { deepEqual, equal, match } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { laptopAndServer } from '../../support/docs/laptop-and-server.ts'
import { missingLines, pageBlocks } from '../../support/docs/start-page.ts'
import { eventually } from '../../support/eventually.ts'
import { kubectlPath } from '../../support/kubectl.ts'
import { testImage } from '../../support/kubelet/containerd.ts'

const page = readFileSync(join(import.meta.dirname, '../../../docs/lost-laptop.md'), 'utf8')
const exampleId = '3f9c01d27a4e'
const timeoutMs = 600_000

describe('e2e / if your laptop is lost', function () {
  this.timeout(timeoutMs)
  this.bail(true)
  const setting = laptopAndServer()
  // The shell's own input holds the commands that follow.
  const type = (commands: string): Promise<string> => setting.type(`{\n${commands}\n} < /dev/null`, timeoutMs)
  const refusalOf = (file: string): Promise<string> => type(`! shoal user list --kubeconfig ~/${file}`)
  let lostId: string

  async function checkRevoked(): Promise<void> {
    for (const file of ['lost', 'child']) match(await refusalOf(file), /this credential was revoked/)
    match(await refusalOf('ci'), /taken back/)
    await eventually('the end of the streams', async () => (await type('jobs -rp')) === '')
  }

  before(async () => {
    await type('export PATH=$PWD:$PATH; shoal add root@server.example.org')
    lostId = JSON.parse(await type('shoal user list --json'))[0].id
    const kubectl = `${kubectlPath()} --kubeconfig ~/lost`
    await type(`shoal image load ${await testImage('busybox')}
      shoal user add ci --role view > ~/ci
      shoal kubeconfig > ~/child
      shoal backup ~/before.backup
      mv ~/.kube/config ~/lost
      ${kubectl} run box --image busybox --image-pull-policy Never -- sh -c 'echo logged; sleep 3600'
      ${kubectl} wait pod/box --for condition=Ready --timeout 120s
      ${kubectl} logs -f box >> ~/streams 2>&1 &
      ${kubectl} exec box -- sh -c 'echo entered; sleep 3600' >> ~/streams 2>&1 &
      until grep -qs logged ~/streams && grep -qs entered ~/streams; do sleep 1; done`)
    equal(await type('jobs -rp | wc -l'), '2\n')
  })

  for (const block of pageBlocks(page)) {
    it(block.commands.split('\n')[0] ?? '', async () => {
      const output = await type(block.commands.replaceAll(exampleId, lostId))
      deepEqual(missingLines(block, output.replaceAll(lostId, exampleId)), [], output)
      if (block.commands.includes(exampleId)) await checkRevoked()
    })
  }

  it('neither undo nor a restore brings the kubeconfigs back', async () => {
    await type('shoal undo --yes; shoal restore ~/before.backup --yes')
    await checkRevoked()
  })

  it('an owner who has only a revoked kubeconfig gets a new one', async () => {
    await type('cp ~/lost ~/.kube/config; shoal add root@server.example.org')
    match(await type('shoal user list'), /now \(this kubeconfig\)/)
  })
})
