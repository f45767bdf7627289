// Requests for control routes through a real API server: long bodies, interruptions, and servers that lack the routes.
import { equal, match, ok, rejects } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { connect } from 'node:http2'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { type KubeconfigAccess, parseKubeconfig, readKubeconfig } from '../../../../node/cli/kubeconfig.ts'
import { clusterOutOfReach, noRemoteCommands } from '../../../../node/cli/remote/errors.ts'
import { remoteRequest } from '../../../../node/cli/remote/request.ts'
import { askDaemon } from '../../../../node/cli/target.ts'
import type { ControlRoutes } from '../../../../node/control/control-server.ts'
import { alreadyMember } from '../../../../node/control/errors.ts'
import { TestCommand } from '../../../support/cli/command.ts'
import { TeamBench } from '../../../support/identity/team.ts'
import { reservePort } from '../../../support/network/ports.ts'

const upload = { method: 'POST', path: '/images' } as const
const large = randomBytes(16 * 1024 * 1024)

describe('cli / remote / request', function () {
  this.timeout(30_000)
  let bench: TeamBench
  let access: KubeconfigAccess
  const kubeconfig = (): string => join(bench.api.directory, 'config')
  before(async () => {
    bench = await TeamBench.start()
    access = await readKubeconfig(kubeconfig())
  })
  after(() => bench.stop())

  function serve(route: ControlRoutes[string]): void {
    bench.api.routes = { 'GET /state': () => Promise.resolve({}), 'POST /images': route }
  }

  /** Resolves when an upload has begun. */
  function nextUpload(): Promise<{ readonly content: Promise<Buffer> }> {
    return new Promise((resolve) =>
      serve(async ({ stream }) => {
        const content = buffer(stream)
        resolve({ content })
        return (await content).length
      }),
    )
  }

  it("carries more than the API's limit for bodies, both ways", async () => {
    serve(async ({ stream }) => Readable.from([await buffer(stream)]))
    const answer = await remoteRequest<Readable>(access, {
      ...upload,
      stream: Readable.from([large]),
      takesStream: true,
    })
    ok(large.equals(await buffer(answer)))
  })

  it('reports a refusal that comes before the upload has ended', async () => {
    serve(() => Promise.reject(alreadyMember.make({ name: 'a' })))
    const stream = new PassThrough()
    stream.write(large)
    await rejects(remoteRequest(access, { ...upload, stream }), /SHOAL_ALREADY_A_MEMBER/)
  })

  it('does not take an interrupted upload for a complete one', async () => {
    const begun = nextUpload()
    const stream = new PassThrough()
    const sending = remoteRequest(access, { ...upload, stream })
    const { content } = await begun
    stream.destroy(new RangeError('the disk fails'))
    await Promise.all([rejects(sending, /the disk fails/), rejects(content)])
  })

  it('nor one over HTTP/2', async () => {
    const begun = nextUpload()
    const session = connect(access.server, { ca: access.ca, cert: access.certificate, key: access.key })
    session.request({ ':method': 'POST', ':path': '/shoal/control/images' }).write('half')
    const { content } = await begun
    session.destroy()
    await rejects(content)
  })

  it('ends the download of a user who is revoked', async () => {
    const source = new PassThrough()
    serve(() => Promise.resolve(source))
    const ann = await parseKubeconfig(await bench.shoal('user', 'add', 'ann', '--role', 'cluster-admin'), 'ann')
    const answer = await remoteRequest<Readable>(ann, { ...upload, takesStream: true })
    await Promise.all([rejects(buffer(answer)), bench.shoal('user', 'revoke', 'ann')])
  })

  it('shows a person how far an upload is', async () => {
    void nextUpload()
    const command = new TestCommand()
    const stream = new PassThrough()
    stream.write(large)
    let shown = ''
    const err = (line: string): void => {
      shown += line
      if (line.includes('sent')) stream.end()
    }
    const request = { ...upload, stream, sizeBytes: large.length }
    equal(
      await askDaemon({ ...command.context, isWatched: true, err }, { kubeconfig: kubeconfig() }, request),
      large.length,
    )
    match(shown, /B of 1[\d.]+ Mi?B sent \(.*\/s\)/)
    await command.end()
  })

  it('says that a peer is starting', async () => {
    bench.api.routes = {}
    await rejects(remoteRequest(access, { path: '/status' }), /SHOAL_MEMBER_STARTS/)
  })

  it('sends no file to a server without the routes', async () => {
    const stream = Readable.from([large])
    await rejects(
      remoteRequest({ ...access, server: `${access.server}/other` }, { ...upload, stream }),
      noRemoteCommands.is,
    )
    equal(stream.readableDidRead, false)
  })

  it('says that nobody answers', async () => {
    const server = `https://127.0.0.1:${await reservePort()}`
    await rejects(remoteRequest({ ...access, server }, { path: '/status' }), clusterOutOfReach.is)
  })
})
