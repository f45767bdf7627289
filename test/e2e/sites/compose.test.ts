// A converted compose project on real peers: it means there what it means in Docker. Services find each other by any
// name and on any port, networks keep them apart, volumes are filled and kept, and no request fails while a service
// behind nginx is replaced.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { readProject } from '../../../node/deploy/compose/project.ts'
import { convert } from '../../../node/deploy/convert/convert.ts'
import { serviceLabel } from '../../../node/deploy/convert/types.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { projectFolder } from '../../support/projects/folders.ts'

const folder = projectFolder({
  'nginx.conf': 'events {}\nhttp { server { listen 80; location / { proxy_pass http://my_api:8000; } } }\n',
  'site/index.html': 'bound\n',
  'site/deep/run.sh': '#!/bin/sh\necho ran\n',
  'data/first.txt': 'local\n',
  'token.txt': 'hush',
  'compose.yaml': `
x-quick: &quick { image: busybox, stop_grace_period: 1s }
services:
  front:
    image: nginx
    ports: ["8080:80", "6443:80"]
    volumes: ["./nginx.conf:/etc/nginx/nginx.conf:ro"]
    networks: [outer]
    labels: { version: "\${FRONT:-1}" }
  my_api:
    <<: *quick
    command: sh -c 'echo "$$VERSION" > /tmp/index.html; sleep 1; exec httpd -f -p 8000 -h /tmp'
    environment: { VERSION: "\${VERSION}", ODD: "$$(VERSION) $$$$ 'a'\\n\\"b\\"" }
    user: "1000:1000"
    read_only: true
    init: true
    cap_drop: [ALL]
    tmpfs: [/tmp]
    volumes: ["./site:/site:ro", { type: tmpfs, target: /site/cache }]
    secrets: [token]
    networks: [outer, inner]
  DB:
    <<: *quick
    command: httpd -f -p 5000 -h /data
    volumes: ["programs:/etc", "./data:/data"]
    healthcheck: { test: "wget -qO- http://db.internal:5000/first.txt", interval: 1s }
    networks: { inner: { aliases: [db.internal] } }
  bare:
    <<: *quick
    command: httpd -f -p 9000 -h /site
    volumes: ["./site:/site:ro"]
    ports: ["127.0.0.1:9000:9000"]
    networks: [outer]
  no-shell:
    image: registry.k8s.io/pause:3.6
    volumes: [/state]
    networks: [outer]
volumes: { programs: }
secrets: { token: { file: token.txt } }
networks: { outer: , inner: { internal: true } }
`,
})

describe('e2e / compose', function () {
  this.timeout(180_000)
  let cluster: TestCluster

  const kubectl = (...args: readonly string[]): Promise<string> => cluster.kubectl.ok(['--namespace=shop', ...args])
  const inside = (service: string, script: string): Promise<string> =>
    kubectl('exec', `deployment/${service}`, '--', 'sh', '-c', script)
  const page = async (from: string, url: string): Promise<string> =>
    inside(from, `timeout 2 wget -qO- ${url} || echo closed`)
  const shows = (from: string, url: string, text: string): Promise<boolean> =>
    eventually(`${url} shows ${text}`, async () => (await page(from, url)) === text, 60_000)

  async function deploy(environment: Readonly<Record<string, string>>): Promise<void> {
    const { objects, workloads } = convert(readProject({ folder, environment }))
    await cluster.kubectl.ok(
      ['apply', '--server-side', '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }),
    )
    const status = (name: string): Promise<string> =>
      kubectl('rollout', 'status', `deployment/${name}`, '--watch=false')
    for (const { name } of workloads)
      await eventually(`${name} is rolled out`, async () => (await status(name)).includes('successfully'), 120_000)
  }

  before(async function () {
    this.timeout(360_000)
    cluster = await TestCluster.up('--peers', '2')
    await deploy({ VERSION: 'one' })
  })
  after(() => cluster?.purge())

  it('finds services by names that Kubernetes does not allow, on ports that the file does not list', async () => {
    await shows('bare', 'http://my_api:8000/', 'one\n')
    match(await inside('bare', 'ping -c 1 my_api'), /1 packets received/)
    for (const name of ['DB', 'db.internal']) await shows('my-api', `http://${name}:5000/first.txt`, 'local\n')
  })

  it('keeps networks apart, and an internal one from the outside', async () => {
    const outside = `http://${cluster.address(cluster.names[0] ?? '')}:8080/`
    await shows('bare', outside, 'one\n')
    deepEqual(
      [await page('bare', 'http://db:5000/first.txt'), await page('db', outside), await page('db', 'http://front/')],
      ['closed\n', 'closed\n', 'closed\n'],
    )
    await shows('db', 'http://my_api:8000/', 'one\n')
  })

  it('opens a port of 127.0.0.1 there, and nowhere else', async () => {
    const machine = await kubectl(
      'get',
      'pods',
      `--selector=${serviceLabel}=bare`,
      '-o',
      'jsonpath={.items[0].spec.nodeName}',
    )
    equal(
      await cluster.inside(
        machine,
        process.execPath,
        '--input-type=module',
        '-e',
        'process.stdout.write(await (await fetch("http://127.0.0.1:9000")).text())',
      ),
      'bound\n',
    )
    for (const name of cluster.names)
      equal((await cluster.local.fetch(cluster.address(name), 9000, '/', 1_000)).ok, false)
  })

  it('gives the container its variables, user and files as they were written', async () => {
    equal(await inside('my-api', 'printf %s "$ODD"'), `$(VERSION) $$ 'a'\n"b"`)
    equal(
      await inside(
        'my-api',
        'id -u; cat /site/index.html; /site/deep/run.sh; cat /run/secrets/token; touch /site/cache/new',
      ),
      '1000\nbound\nran\nhush',
    )
  })

  it('fills a new volume from the image and a data folder from the project, once', async () => {
    match(await inside('db', 'cat /etc/passwd; echo written > /data/first.txt; echo mine > /etc/passwd.mine'), /^root:/)
    await kubectl('delete', 'pod', `--selector=${serviceLabel}=db`)
    await shows('my-api', 'http://db:5000/first.txt', 'written\n')
    equal(await inside('db', 'cat /etc/passwd.mine'), 'mine\n')
  })

  it('starts an image without a shell, whose volume it cannot fill', async () => {
    match(await kubectl('get', 'pods', `--selector=${serviceLabel}=no-shell`), /1\/1 +Running/)
  })

  it('leaves a port that a program of the machine has to that program, and says so', async () => {
    const events = (): Promise<string> => kubectl('get', 'events', '--field-selector=reason=PortTaken')
    await eventually('an event', async () => (await events()).includes('Port 6443/tcp is not opened'), 30_000)
    match(await kubectl('get', 'service', 'front-published'), /<peers>/)
  })

  it('fails no request at the published port of any peer while nginx stays and its backend is replaced, nor when nginx is', async () => {
    await cluster.serves(cluster.names, 8080, 60_000)
    const loads = cluster.names.map((name) => cluster.requests(name, 8080))
    const hasOnePod = (name: string) => async (): Promise<boolean> =>
      (await kubectl('get', 'pods', '-o', 'name', `--selector=${serviceLabel}=${name}`)).trim().split('\n').length === 1
    await deploy({ VERSION: 'two' })
    await eventually('the old backend is gone', hasOnePod('my-api'), 60_000)
    await shows('bare', 'http://front/', 'two\n')
    await deploy({ VERSION: 'two', FRONT: '2' })
    await eventually('the old nginx is gone', hasOnePod('front'), 60_000)
    for (const { good, failures } of await Promise.all(loads.map((load) => load.stop()))) {
      deepEqual(failures, [])
      ok(good > 0)
    }
  })
})
