// Properties of the messages between a node and the command that serves a backup folder.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import * as fc from 'fast-check'
import {
  decodeMessages,
  encodeMessage,
  MalformedMessage,
  type Operation,
  type Outcome,
} from '../../node/backup/places/client/messages.ts'
import {
  allOf,
  awkwardText,
  bytesOf,
  choice,
  cutAt,
  cuts,
  digits,
  forMutations,
  prototypeKey,
  sequence,
  several,
  someBytes,
  streamOf,
} from './inputs.ts'
import { forAll, itHolds } from './properties.ts'

const decoded = (chunks: readonly Buffer[]) => allOf(decodeMessages<Outcome>(streamOf(chunks)))

/** A message with correct lengths around any text. */
function framed(json: string): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(8), Buffer.from(json)])
  bytes.writeUInt32BE(Buffer.byteLength(json))
  return bytes
}

async function checkUsable(bytes: Buffer): Promise<void> {
  const read = await decoded([bytes]).catch((error: unknown) => {
    if (!(error instanceof MalformedMessage)) throw error
    return []
  })
  for (const { id, header } of read) {
    const { failure = '', folders = [], files = [] } = header
    for (const text of [failure, ...folders, ...files.map(({ name }) => name)]) equal(typeof text, 'string')
    for (const number of [id, ...files.map(({ sizeBytes }) => sizeBytes)]) equal(typeof number, 'number')
  }
}

const headers = fc
  .tuple(awkwardText, fc.nat())
  .chain(([name, number]) =>
    fc.constantFrom<Operation | Outcome>(
      { kind: 'list', name },
      { kind: 'read', name, range: { start: 0, end: number } },
      { kind: 'write', name, upload: number },
      { failure: name },
      { files: [{ name, sizeBytes: number, savedMs: number / 8 }] },
      { folders: [name] },
      {},
    ),
  )
const messages = fc.record({ id: fc.nat(), header: headers, data: someBytes }, { noNullPrototype: true })
const frames = {
  valid: several(messages.map((message) => encodeMessage(message).toString('latin1'))),
  tokens: ['\0', '\xff', '\0\0\0\x01'],
}
const anyJson = fc.json({ maxDepth: 2 })
const oddHeader = sequence('{"', choice('failure', 'files', 'folders', prototypeKey), '":', anyJson, '}')
const headerText = choice(
  headers.map((header) => JSON.stringify(header)),
  oddHeader,
  anyJson,
)
const contents = {
  valid: sequence('{"id":', choice(digits, digits, anyJson), ',"header":', headerText, '}'),
  tokens: ['null', '"', ',', '1e999'],
  brackets: [
    ['[', ']'],
    ['{"id":', '}'],
  ],
} as const

describe('parsers / backup messages', () => {
  itHolds({
    'reads back messages, however they are cut': forAll(fc.tuple(fc.array(messages), cuts), async ([sent, places]) => {
      deepEqual(await decoded(cutAt(Buffer.concat(sent.map(encodeMessage)), places)), sent)
    }),
    'ends with usable messages or a typed error for any bytes': forMutations(frames, (text) =>
      checkUsable(bytesOf(text)),
    ),
    'does so for any header': forMutations(contents, (text) => checkUsable(framed(text))),
  })

  it('refuses what is no message, and fields of a wrong type', async () => {
    const fields = ['"files":[null]', '"folders":"a"', '"name":1', '"upload":{}', '"range":{"start":"1","end":2}']
    const texts = [
      '',
      'null',
      '{"id":1}',
      '{"id":[],"header":{}}',
      ...fields.map((one) => `{"id":1,"header":{${one}}}`),
    ]
    for (const text of texts) await rejects(decoded([framed(text)]), MalformedMessage, text)
  })

  it('passes on the operations and fields of later versions', async () => {
    const header = { kind: 'rename', name: 'a', to: ['b'] }
    const [message] = await decoded([framed(JSON.stringify({ id: 1, header }))])
    deepEqual(message?.header, header)
  })
})
