// An optional init container whose image lacks its program counts as one that has done its work. Everything else in the
// kubelet then sees an ordinary success. Pure.
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isOptionalInit } from '../../objects/pods/optional-init.ts'
import type { RuntimeContainerStatus } from '../runtime/types.ts'

/** Whether runc or crun say that there is no such program. A start that fails for another reason is tried again. */
export const lacksProgram = (message: string): boolean =>
  /exec: .*(no such file or directory|executable file not found)|executable file .* not found/i.test(message)

/** The status of a container, as the Pod takes it. */
export function passedOver(pod: Pod, status: RuntimeContainerStatus): RuntimeContainerStatus {
  const isPassedOver =
    status.reason === 'StartError' && lacksProgram(status.message) && isOptionalInit(pod, status.name)
  if (!isPassedOver) return status
  return { ...status, exitCode: 0, reason: 'Completed', message: 'passed over: the image does not have its program' }
}
