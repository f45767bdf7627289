// Marks a volume that another has replaced, so that no claim is bound to it. Pure.
import type { PersistentVolume } from '../generated/core-v1.ts'

/**
 * On a volume that its claim has no more: since when. It stays, with its data and its copies, until somebody discards
 * it.
 */
export const setAside = 'shoal.dev/set-aside'

/** On such a volume: the value of `setAside` if `shoal restore --replace-data` has set it. */
export const setAsideByRestore = 'shoal.dev/set-aside-by-restore'

/** The annotations with which a restore sets a volume aside at this time. */
export const restoreSettingAside = (at: string) => ({ [setAside]: at, [setAsideByRestore]: at })

/** Whether the user has asked for the data to be replaced. If it is set aside again later, the times differ. */
export const isSetAsideByRestore = (volume: PersistentVolume): boolean =>
  isSetAside(volume) && volume.metadata.annotations?.[setAsideByRestore] === volume.metadata.annotations?.[setAside]

/** Whether the volume is set aside. */
export const isSetAside = ({ metadata }: PersistentVolume): boolean => metadata.annotations?.[setAside] !== undefined
