// What archives of volumes are called: by their claim and time, so that those of many claims may share a place. Pure.

/** In front of the names of one claim, `namespace/name`; no namespace has a dot. */
export const volumePrefix = (claim: string): string => `volume-${claim.replace('/', '.')}-`

/** The name of an archive that is made now: `volume-default.data-counter-1-2026-01-02T03-04-05Z.tar.gz`. */
export const volumeFileName = (claim: string, wallMs: number): string =>
  `${volumePrefix(claim)}${new Date(wallMs).toISOString().slice(0, 19).replaceAll(':', '-')}Z.tar.gz`

/** Whether an address is that of one archive, and not of the folder or bucket. */
export const isArchiveName = (text: string): boolean => text.endsWith('.tar.gz')

/** The newest archive of the claim among these names. */
export function newestArchive(claim: string, names: readonly string[]): string | undefined {
  const prefix = volumePrefix(claim)
  return names
    .filter(
      (name) => name.startsWith(prefix) && /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ\.tar\.gz$/.test(name.slice(prefix.length)),
    )
    .sort()
    .at(-1)
}
