// The annotation with which an init container is passed over if its program cannot be started. Who writes a Pod for any
// image cannot know whether that has a shell. Pure.
import type { Pod } from '../generated/core-v1.ts'

/** The names of init containers of the Pod, separated by commas. */
export const optionalInitAnnotation = 'shoal.dev/optional-init-container'

/** Whether the Pod goes on without this init container if its image lacks the program. */
export function isOptionalInit({ metadata, spec }: Pod, container: string): boolean {
  const isInit = spec?.initContainers?.some(({ name }) => name === container) ?? false
  return isInit && metadata.annotations?.[optionalInitAnnotation]?.split(',').includes(container) === true
}
