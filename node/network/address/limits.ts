// Limits of finding and watching this machine's own address.

/** How often the daemon looks whether its machine still has the address that it began with. */
export const addressCheckMs = 5_000
