// Turns the JSON of an answer into the format that was negotiated, and names its media type. JSON itself passes through
// untouched. The protobuf encoder is loaded on first use.
import { required } from '../../../protocol/base/assert.ts'
import type { JsonObject } from '../../objects/json.ts'
import { protobufType, type Representation } from './negotiate.ts'
import type * as ProtobufEncoding from './protobuf-encoding.ts'
import { type Rendered, rendered, yamlOf } from './render.ts'

/** A body as it is sent. */
export interface Formatted {
  readonly contentType: string
  readonly body: Rendered
}

/** How the events of a watch are sent. */
export interface WatchFormat {
  readonly contentType: string
  readonly frame: (line: Uint8Array) => Uint8Array
}

let protobuf: typeof ProtobufEncoding | undefined

/** Must have resolved before an answer is formatted as protobuf. */
export async function loadProtobuf(): Promise<void> {
  protobuf ??= await import('./protobuf-encoding.ts')
}

/** The body in the client's format. What has no protobuf form, such as `/version`, stays JSON. */
export function formatted(json: Rendered, { format, as, version }: Representation): Formatted {
  if (format === 'json') {
    const parameters = as === 'APIGroupDiscoveryList' ? `;g=apidiscovery.k8s.io;v=${version};as=${as}` : ''
    return { contentType: `application/json${parameters}`, body: json }
  }
  const bytes = Buffer.concat([...json.parts])
  if (format === 'yaml') return { contentType: 'application/yaml', body: rendered([yamlOf(bytes)]) }
  const object: JsonObject = JSON.parse(bytes.toString())
  if (protobuf?.hasMessage(object) !== true) return { contentType: 'application/json', body: rendered([bytes]) }
  return { contentType: protobufType, body: rendered([protobuf.encodeProtobuf(object)]) }
}

/** The format of a watch. There are no watches in YAML. */
export function watchFormat({ format }: Representation): WatchFormat {
  if (format !== 'protobuf') return { contentType: 'application/json', frame: (line) => line }
  const { encodeWatchFrame } = required(protobuf, 'the protobuf encoder')
  return { contentType: `${protobufType};stream=watch`, frame: encodeWatchFrame }
}
