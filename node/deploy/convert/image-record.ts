// Keeps the configuration of a service's image in an annotation of its workload, so that later deployments get the same
// result without a registry. The annotation is not in the Pod template, and restarts nothing. Pure.
import type { ImageConfig } from '../../images/model/config.ts'
import type { ProjectObject } from './types.ts'

const annotation = 'shoal.dev/image-config'
const version = 1

/** The annotation for a workload, if the configuration is known. */
export function imageAnnotation(config: ImageConfig | undefined): Readonly<Record<string, string>> {
  return config === undefined ? {} : { [annotation]: JSON.stringify({ version, config }) }
}

/** The configuration that a workload was deployed with. A damaged record counts as none, so the image is read again. */
export function recordedConfig({ metadata }: ProjectObject): ImageConfig | undefined {
  try {
    const record: { readonly version?: number; readonly config?: ImageConfig } | null = JSON.parse(
      metadata.annotations?.[annotation] ?? 'null',
    )
    return record?.version === version && Array.isArray(record.config?.volumes) ? record.config : undefined
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    return undefined
  }
}
