// A cluster's kubeconfig beside what people have in theirs: kubectl itself reads the result.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { badKubeconfig } from '../../../node/cli/errors.ts'
import { readKubeconfig } from '../../../node/cli/kubeconfig.ts'
import { mergeKubeconfig, ownKubeconfig } from '../../../node/cli/merging.ts'
import { kubeconfig } from '../../../node/control/kubeconfig.ts'

const textOf = (cluster: string, server: string): string =>
  kubeconfig({ cluster, server, authority: 'CA', certificate: 'CERT', privateKey: 'KEY' })

describe('cli / merging', () => {
  let folder = ''
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-kube-'))
  })
  afterEach(() => rmSync(folder, { recursive: true, force: true }))

  it('goes where kubectl writes', () => {
    equal(ownKubeconfig({ HOME: '/home/ann' }), '/home/ann/.kube/config')
    equal(ownKubeconfig({ HOME: '/home/ann', KUBECONFIG: ':/a:/b' }), '/a')
  })

  it('makes the file, keeps what others put there, and takes the place of its own', async () => {
    const file = join(folder, 'deep', 'config')
    equal(await mergeKubeconfig(file, textOf('a'.repeat(32), 'https://one:6443')), 'shoal-aaaaaaaa')
    equal(statSync(file).mode & 0o777, 0o600)
    await mergeKubeconfig(file, textOf('b'.repeat(32), 'https://two:6443'))
    await mergeKubeconfig(file, textOf('a'.repeat(32), 'https://three:6443'))
    const names = [...readFileSync(file, 'utf8').matchAll(/^ {2}- name: (\S+)/gm)].map(([, name]) => name)
    deepEqual(names, [
      'shoal-bbbbbbbb',
      'shoal-aaaaaaaa',
      'shoal-bbbbbbbb-admin',
      'shoal-aaaaaaaa-admin',
      'shoal-bbbbbbbb',
      'shoal-aaaaaaaa',
    ])
    deepEqual(await readKubeconfig(file), {
      server: 'https://three:6443',
      ca: 'CA',
      certificate: 'CERT',
      key: 'KEY',
      token: undefined,
    })
  })

  it('follows a link, and leaves a file as it is that it cannot read', async () => {
    const [file, link] = [join(folder, 'real'), join(folder, 'link')]
    writeFileSync(file, 'preferences: {colors: true}\n')
    symlinkSync(file, link)
    await mergeKubeconfig(link, textOf('c'.repeat(32), 'https://one:6443'))
    equal(readFileSync(file, 'utf8').includes('colors: true'), true)
    for (const broken of ['a: [', 'only words']) {
      writeFileSync(file, broken)
      await rejects(mergeKubeconfig(file, textOf('c'.repeat(32), 'https://one:6443')), badKubeconfig.is)
      equal(readFileSync(file, 'utf8'), broken)
    }
  })
})
