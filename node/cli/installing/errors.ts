// Errors of preparing a copy of Shoal for another platform.
import { defineError } from '../../base/errors.ts'

/** The packages for another platform could not be downloaded. */
export const noPackagesForProcessor = defineError<{ processor: string; reason: string }>({
  code: 'SHOAL_NO_PACKAGES_FOR_PROCESSOR',
  message: ({ processor, reason }) => `could not get Node and the native packages for ${processor}: ${reason}`,
  remedy:
    'Run the command from a release or a clone with access to the npm registry, or on Linux with that architecture.',
})

/** The bundled program could not be synced. */
export const linkFailed = defineError<{ readonly folder: string; readonly reason: string }>({
  code: 'SHOAL_LINK_FAILED',
  message: ({ folder, reason }) => `could not save the bundled program in ${folder}: ${reason}`,
  remedy: 'Check that the disk has free space, and look for I/O errors with `dmesg`.',
})
