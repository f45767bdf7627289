// Calls to programs on this machine and from them, over real sockets.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http2'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { methodDefinition, readDefinitions, RpcClient } from '../../../node/kubelet/rpc.ts'
import { RpcServer } from '../../../node/kubelet/rpc-server.ts'
import { eventually } from '../../support/eventually.ts'

const service = readDefinitions(
  new URL('../../../node/kubelet/devices/device-plugin.proto', import.meta.url),
).lookupService('v1beta1.DevicePlugin')

describe('kubelet / rpc', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-rpc-'))
  const path = join(folder, 'x.sock')
  after(() => rmSync(folder, { recursive: true }))

  const serve = async (answer: () => object | Promise<object>): Promise<RpcServer> => {
    const server = new RpcServer()
    server.serve(service, { Allocate: answer })
    await server.listen(path)
    return server
  }

  it('reads an answer with a text that is not UTF-8, in a field and in a map', () => {
    const { Allocate } = service.methods
    ok(Allocate !== undefined)
    const { responseSerialize, responseDeserialize } = methodDefinition(Allocate)
    const answerWith = (text: string): Buffer =>
      responseSerialize({ containerResponses: [{ envs: { [text]: text }, mounts: [{ hostPath: text }] }] })
    const odd = Buffer.from(answerWith('a?').toString('latin1').replaceAll('?', '\u00ff'), 'latin1')
    deepEqual(responseDeserialize(odd), responseDeserialize(answerWith('a\ufffd')))
  })

  const client = (): RpcClient => new RpcClient(path, { timeoutMs: 10_000, failed: ({ reason }) => new Error(reason) })
  /** What a call comes to, in words. */
  const ask = async (from: RpcClient, signal?: AbortSignal): Promise<string> => {
    try {
      const { containerResponses } = await from.service(service)<{
        readonly containerResponses: readonly { readonly envs: { readonly by: string } }[]
      }>('Allocate', {}, undefined, signal)
      return containerResponses[0]?.envs.by ?? ''
    } catch (error) {
      return String(error)
    }
  }
  const by = (name: string) => (): object => ({ containerResponses: [{ envs: { by: name } }] })

  it('tells callers what went wrong', async () => {
    const server = await serve(() => Promise.reject(new Error('it is on fire')))
    const caller = client()
    match(await ask(caller), /it is on fire/)
    caller.close()
    await server.stop()
  })

  it('keeps an error message that ends with an unescaped space, as Go servers send it', async () => {
    const headers = { 'content-type': 'application/grpc', 'grpc-status': 2, 'grpc-message': 'no mount%0AOutput: ' }
    const server = createServer((request) => request.stream.respond(headers, { endStream: true }))
    await once(server.listen(path), 'listening')
    const caller = client()
    const answer = await ask(caller)
    caller.close()
    server.close()
    equal(answer, 'Error: no mount\nOutput: ')
  })

  it('reaches the program that has the path now, though the one before still runs', async () => {
    const old = await serve(by('old'))
    const first = client()
    equal(await ask(first), 'old')
    const newer = await serve(by('newer'))
    const second = client()
    equal(await ask(second), 'newer')
    for (const each of [first, second]) each.close()
    await Promise.all([old.stop(), newer.stop()])
  })

  it('asks once a connection what only a restart changes, and again what failed', async () => {
    const caller = client()
    let asked = 0
    const known = caller.oncePerConnection(async () => {
      asked++
      const answer = await ask(caller)
      if (answer.startsWith('Error')) throw new Error(answer)
      return answer
    })
    await rejects(known())
    const old = await serve(by('old'))
    await eventually('the first server', () => known().catch(() => undefined))
    asked = 0
    deepEqual(await Promise.all([known(), known()]), ['old', 'old'])
    equal(asked, 0)
    await old.stop()
    const newer = await serve(by('newer'))
    await eventually('the newer server', () =>
      known().then(
        (answer) => answer === 'newer',
        () => false,
      ),
    )
    caller.close()
    await newer.stop()
  })

  it('ends a call at the signal, also if that was given before', async () => {
    const server = await serve(() => new Promise(() => undefined))
    const caller = client()
    const startMs = performance.now()
    match(await ask(caller, AbortSignal.timeout(50)), /[Cc]ancelled/)
    match(await ask(caller, AbortSignal.abort()), /[Cc]ancelled/)
    ok(performance.now() - startMs < 5_000)
    caller.close()
    await server.stop()
  })
})
