// The feature levels that both the protocol and the controllers go by.

/** From this feature level on, every member knows which Pods run without a lease, and keeps them running without a quorum. */
export const servingLevel = 10
