// Limits of requests to the kubelets of other machines.

/** How long one peer may be silent while it loads an image that another sends it: slow disks take long. */
export const imageSendTimeoutMs = 3_600_000
/** The other machine is asked after so much silence whether it is there. */
export const keepAliveMs = 10_000
/** A peer that lacks an image asks at most this many others before it turns to the registry. */
export const imageAskedPeers = 5
/** How long it waits for each of them to say whether it has the image. */
export const imageAskTimeoutMs = 3_000
