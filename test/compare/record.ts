// `npm run compare:record`: sends the recordings in test/generate/facts to a new real server, and puts its answers in
// the place of the old.
import { listIn, objectIn, objectsIn, stringIn, withFields } from '../../node/objects/access.ts'
import type { Json, JsonObject } from '../../node/objects/json.ts'
import { records, writeRecords } from '../generate/facts.ts'
import { measure } from './costs/measure.ts'
import { realJudge } from './costs/real-judge.ts'
import { earlierVersions, startRealServer } from './real-server.ts'
import { conversationFiles, play } from './recordings.ts'
import type { Server } from './server.ts'
import { readShapes } from './shapes.ts'
import { Side } from './side.ts'

/** An object, and its row in `kubectl get` at a time. */
interface Row {
  readonly id: string
  /** What was made, with the status that it was given. */
  readonly input: JsonObject
  /** It was deleted then, and waits for a finalizer. */
  readonly isDeleted?: true | undefined
  readonly now: string
  readonly object: JsonObject
  readonly columns: readonly string[]
  readonly cells: readonly Json[]
}

const namespace = 'samples'

type Wanted = Pick<Row, 'id' | 'input' | 'isDeleted'>

function recordRow(server: Server, { id, input, isDeleted }: Wanted): Promise<Row> {
  const side = new Side(server)
  return side.holding([input], namespace, async () => {
    const path = `${await side.collectionOf(input, namespace)}/${stringIn(input, 'metadata', 'name')}`
    if (isDeleted === true) await server.must({ method: 'DELETE', path })
    const table = await server.must({
      method: 'GET',
      path: `${path}?includeObject=Object`,
      accept: 'application/json;as=Table;v=v1;g=meta.k8s.io',
    })
    const [row] = objectsIn(table, 'rows')
    const shown = objectIn(row, 'object')
    const object = withFields(shown, {
      metadata: withFields(objectIn(shown, 'metadata'), { managedFields: undefined }),
    })
    const columns = objectsIn(table, 'columnDefinitions').map((column) => stringIn(column, 'name'))
    return { id, input, isDeleted, now: new Date().toISOString(), object, columns, cells: listIn(row, 'cells') }
  })
}

/** The recorded rows, and a shape of each kind that has none yet. */
function wantedRows(): readonly Wanted[] {
  const rows = records('tables').map((line): Wanted => JSON.parse(line))
  const kindOf = (object: JsonObject): string => `${stringIn(object, 'apiVersion')} ${stringIn(object, 'kind')}`
  const known = new Set(rows.map(({ input }) => kindOf(input)))
  const stored = readShapes().filter(
    ({ kind, name, needs }) => name !== '' && needs.length === 0 && !earlierVersions.has(kind),
  )
  const lacking = stored.filter(({ object }) => !known.has(kindOf(object)))
  return [...rows, ...lacking.map(({ kind, name, object }) => ({ id: `${kind.toLowerCase()}-${name}`, input: object }))]
}

const real = await startRealServer()
const { server, end } = real
try {
  for (const file of conversationFiles)
    writeRecords(
      file,
      await play(
        server,
        file,
        records(file).map((line) => JSON.parse(line)),
      ),
    )
  await new Side(server).makeNamespace(namespace)
  const rows: Row[] = []
  for (const wanted of wantedRows()) rows.push(await recordRow(server, wanted))
  writeRecords('tables', rows)
  writeRecords('costs', await measure(realJudge(real)))
} finally {
  await end()
}
