// The annotation with which an init container is passed over if its program cannot be started. Who writes a Pod for any
// image cannot know whether that has a shell. Pure.
import { settingsOf } from '../docker/shared-network.ts'
import type { Pod } from '../generated/core-v1.ts'

/** The name of one init container of the Pod. */
export const optionalInitAnnotation = 'shoal.dev/optional-init-container'

/** Whether the Pod goes on without this init container if its image lacks the program. */
export function isOptionalInit({ metadata, spec }: Pod, container: string): boolean {
  const isInit = spec?.initContainers?.some(({ name }) => name === container) ?? false
  const own = settingsOf({ metadata }, 'initContainers', container)
  return isInit && own.metadata?.annotations?.[optionalInitAnnotation] === container
}
