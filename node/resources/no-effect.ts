// The warnings for what Kubernetes honours and Shoal does not. docs/kubernetes.md lists each of these differences.

/** The setting is stored, and changes nothing. `more` says why, or what to do instead. */
export const noEffect = (setting: string, more: string): string => `${setting} has no effect in Shoal: ${more}`

/** What asks for the setting waits for ever. */
export const unsupported = (setting: string, more: string): string => `${setting} is not supported in Shoal: ${more}`
