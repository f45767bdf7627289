// Limits of uploading images and keeping their second copies.

/**
 * How long a peer may be silent when it is asked which images it holds, or for a part of one; then it counts as having
 * none.
 */
export const imagePartTimeoutMs = 20_000
/** So many peers are asked at a time which images they hold. */
export const holdingsAskedAtOnce = 16
/** How often a machine looks whether its images have their second copy, and whether anything names them. */
export const imageLookMs = 300_000
/**
 * It also looks this long after a full peer came or went: a daemon that restarts is back by then. While a copy is
 * missing, the wait doubles up to imageLookMs.
 */
export const imageLookAfterChangeMs = 5_000
/** So many objects are searched for names of images before other work has a turn. */
export const namingObjectsAtOnce = 500
/** An offer of an image is answered after this long at the latest, with the step that it has reached. */
export const offerAnswerMs = 2_000
/** Offered images that one peer stores at a time; one more is refused with 429. */
export const offersAtOnce = 8
/** Layers that one namespace may have on their way to one peer; an offer with more is refused with 429. */
export const awaitedLayers = 1_024
/** What has arrived of a layer is removed when nothing was heard of its upload for this long. */
export const uploadIdleMs = 3_600_000
/** Images that one peer looks up at a time; one more is refused with 429. */
export const lookupsAtOnce = 32
/** A backup of objects waits this long for the list of loaded images. After that it names only uploaded ones. */
export const ownHoldingsMs = 5_000
/** So many full peers of each architecture pull a pinned image in advance. Other nodes can get it from them. */
export const prepulledCopies = 3
/** How often a full peer looks for newly pinned images. */
export const prepullLookMs = 10_000
/** The wait after a failed pull. It grows long, because each attempt may count towards a registry's limit. */
export const prepullBackOff = { firstMs: 20_000, maxMs: 3_600_000 }
/** The size that is assumed while no Node reports the image. A peer with too little room for it waits. */
export const unknownImageBytes = 2_000_000_000
