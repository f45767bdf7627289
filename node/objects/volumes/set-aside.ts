// Marks a volume that another has replaced, so that no claim is bound to it. Pure.
import type { PersistentVolume } from '../generated/core-v1.ts'

/**
 * On a volume that its claim has no more: since when. It stays, with its data and its copies, until somebody discards
 * it.
 */
export const setAside = 'shoal.dev/set-aside'

/** Whether the volume is set aside. */
export const isSetAside = ({ metadata }: PersistentVolume): boolean => metadata.annotations?.[setAside] !== undefined
