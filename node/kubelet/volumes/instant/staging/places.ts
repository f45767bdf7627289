// Where the instants of volumes lie, as paths from the folder of all volumes. No volume has a name that begins with a
// dot.

/** Holds each volume's staging folder or snapshot, under the volume's name. */
export const instantFolders = '.instants/folders'
/** Holds what is known of each staging folder that is kept, under the volume's name. */
export const instantNotes = '.instants/notes'
/** Holds a file for each staging folder: passes lock it, and read the file system's clock by it. */
export const instantStamps = '.instants/stamps'
/** Holds the `ChangeList` of each volume that is being read in place, as JSON. */
export const instantChanges = '.instants/changes'
/** Empty, except in the mount namespace of a confined program: there it holds the volume, under its name. */
export const instantSources = '.instants/sources'
