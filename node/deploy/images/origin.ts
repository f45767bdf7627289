// Finds out whether a builder's image exists only on this machine, or came from a registry.
import { join } from 'node:path'
import { has, listIn, objectIn, objectsIn } from '../../objects/access.ts'
import type { Json } from '../../objects/json.ts'
import { runCommand } from '../../platform/processes.ts'
import { type Builder, isOwnImage } from './builder.ts'
import type { SenderDeps } from './types.ts'
import { inWorkFolder } from './work-folder.ts'

/** containerd labels what it pulls with this prefix and the registry's name, and exports the label as an annotation. */
const sourceAnnotation = 'containerd.io/distribution.source.'

/** Only the containerd image store has a `Descriptor`, from Docker 28 on. `Identity` came with 29.2. */
function lacksOrigin(inspected: Json): boolean {
  const [found] = objectsIn({ all: inspected }, 'all')
  return has(found, 'Descriptor') && listIn(found, 'Identity', 'Pull').length === 0
}

const namesRegistry = (index: Json): boolean =>
  objectsIn(index, 'manifests')
    .flatMap((manifest) => Object.keys(objectIn(manifest, 'annotations')))
    .some((key) => key.startsWith(sourceAnnotation))

/** Whether the image was built or loaded here. If `inspected` does not tell, the index of the saved image does. */
export async function isLocalOnly(
  builder: Builder,
  image: string,
  inspected: Json,
  deps: Pick<SenderDeps, 'environment' | 'warn' | 'signal'>,
): Promise<boolean> {
  if (isOwnImage(builder.kind, image, inspected)) return true
  if (image.includes('@') || !lacksOrigin(inspected)) return false
  const assumeRegistry = (reason: string): false => {
    deps.warn(
      `${builder.program} cannot tell where ${image} came from (${reason}), so the cluster pulls it. ` +
        'To upload it instead, set `pull_policy: never`',
    )
    return false
  }
  return inWorkFolder(builder.program, deps.environment, async (folder) => {
    const archive = join(folder, 'image.tar')
    const { isGood, lastLines } = await builder.save(image, archive, deps.signal)
    if (!isGood) return assumeRegistry(lastLines)
    const { status, stdout, stderr } = await runCommand('tar', ['-xOf', archive, 'index.json'])
    return status === 0 ? !namesRegistry(JSON.parse(stdout)) : assumeRegistry(stderr.trim())
  })
}
