// Why `shoal cp` and `shoal port-forward` fail.
import { defineError } from '../../base/errors.ts'

export const copyFailed = defineError<{ readonly reason: string }>({
  code: 'SHOAL_CP_FAILED',
  message: ({ reason }) => `the copy failed: ${reason}`,
  remedy: "Check both paths. The image needs sh and tar, and the container's user needs access to the files.",
})

export const cannotListen = defineError<{ readonly reason: string }>({
  code: 'SHOAL_CANNOT_FORWARD',
  message: ({ reason }) => `the local port cannot be opened: ${reason}`,
  remedy: 'Choose another local port with LOCAL:REMOTE, or a free one with :REMOTE.',
})
