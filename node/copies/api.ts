// The entrance to copies of volumes: all that other rooms may know of their settings, their records, and requests to
// recover or move a volume. Pure. It loads none of the code that makes copies, which on-demand.ts starts.
export { assignmentAnnotation, assignmentOf } from './model/assignment.ts'
export {
  answersTo,
  copiesOf,
  type Copy,
  copyWithData,
  failureOf,
  fillingFrom,
  newestCopy,
  repositoriesOf,
  sourcesOf,
} from './model/copies.ts'
export { stateOfUnused } from './model/expiry.ts'
export {
  fillingFolder,
  type FolderFill,
  folderFillOf,
  type Survey,
  type SurveyFolder,
  type SurveyQuestion,
} from './model/folders.ts'
export { lastCopiesAt } from './model/last-copies.ts'
export {
  bucketHolder,
  copiesNamespace,
  holderWords,
  isRepositoryName,
  keyField,
  keyOfRepository,
  keyOfSecret,
  keySecretName,
  placeHolder,
  placeSecretOf,
} from './model/names.ts'
export {
  copiesBeforeRollbacks,
  copyBeforeRollback,
  isRollbackOpen,
  isUnknownTime,
  keptUntil,
  rollbackAccepted,
  withTime,
} from './model/rollback.ts'
export { straysAnnotation } from './model/strays.ts'
export { portableFormat, recordAnnotation, recordOf, snapshotIn } from './model/record.ts'
export {
  discarding,
  fillAnnotation,
  filling,
  isToBeFilled,
  moveFinalizer,
  moving,
  previousVolume,
  replacedBy,
  replaceOn,
  replaceProgress,
  replaces,
  replaceVolume,
  replaceWith,
  whyClosed,
} from '../objects/volumes/replacement.ts'
export {
  ageWords,
  type Choice,
  choiceOf,
  choiceWords,
  claimInstants,
  holdersWords,
  type Instant,
  instantOf,
  instantsOf,
  setAsideAt,
  setAsideOf,
} from './model/replacing/choices.ts'
export { type BoundClaim, planDraining } from './model/replacing/draining.ts'
export { fillingOf } from './model/replacing/filling.ts'
export { readNote, writeNote } from './model/replacing/notes.ts'
export {
  isResting,
  type Progress,
  progressAnnotation,
  progressOf,
  requestText,
  runningOf,
  successorName,
} from './model/replacing/progress.ts'
export type { ClaimReport, ListedVolume, MovesReport, SetAsideSummary } from './model/replacing/reports.ts'
export {
  type AnnotationPatch,
  asking,
  current,
  isReplaceable,
  newest,
  notAsking,
  type Request,
  requestOf,
  requestPatch,
} from './model/replacing/request.ts'
export { type CopyRequest, requestAnnotation, requesting, requestsOf } from './model/requests.ts'
export {
  awaitedBy,
  fillIfMissing,
  inPlaceOf,
  isPlaceholder,
  placeholderFor,
  placeholderPrefix,
  restoredName,
  restoringFrom,
  unnamedPlaceholder,
} from './model/restoring.ts'
export {
  bucketSetting,
  comeBackSetting,
  copiedStorageClass,
  copiesSetting,
  copySettingsOf,
  everySetting,
  fencingSetting,
  hookContainerSetting,
  hookSetting,
  isOn,
  olderSpellingOf,
  oneLineSetting,
  settingNames,
  settingRefusal,
  settingsIn,
  type WrittenSettings,
} from './model/settings.ts'
export { unlessEmpty } from './model/stored.ts'
export { dailyBytes } from './model/traffic.ts'
export {
  afterTrial,
  confirmedFailure,
  isTrialDue,
  type Sample,
  sampleCount,
  trialBytes,
  trialIn,
  type TrialOutcome,
} from './model/trial.ts'
