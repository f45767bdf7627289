// The small functions and constants that the page shares with the daemon. Browsers get them as one module, without the
// rest of their files.
export { holdName } from '../backup/model/report.ts'
export { BackOff, retryAfterOf } from '../base/back-off.ts'
export { dismissal, protectionPath } from '../base/findings/protection.ts'
export { noQuorumEffect, noQuorumHeader } from '../objects/no-quorum.ts'
export { originText, parseRecord, recordName, shortImage } from '../objects/pods/project-record.ts'
export {
  managerLabel,
  serviceLabel,
  sharedNetworkAnnotation,
  stoppedContainersAnnotation,
  stoppedKey,
} from '../objects/pods/projects.ts'
export { isMachineClaim } from '../objects/volumes/host-folders.ts'
export { isWell, severityOf, rootCause } from '../why/answer.ts'
export { missOf } from '../why/near-labels.ts'
