// Room for a staging folder. A copy of living data is worth more than the folders of deleted volumes that are kept for
// `shoal undo`; but those do not go for a staging folder that would not fit without them either.
import type { Node } from '../../../objects/generated/core-v1.ts'
import { folderReportOf } from '../../../objects/volumes/deleted.ts'
import { noInstant } from './errors.ts'

export interface RoomDeps {
  /** This peer's Node, which says what is kept here. */
  readonly node: () => Node | undefined
  /** Removes the oldest kept folder; false if there is none. */
  readonly makeRoom: () => Promise<boolean>
}

/** A folder that has not been measured yet may have any size. */
function keptBytes(node: Node | undefined): number {
  const report = folderReportOf(node)
  const sizes = (report?.deleted ?? []).map(({ volume }) => report?.sizes.get(volume) ?? Infinity)
  return sizes.reduce((sum, size) => sum + size, 0)
}

/** Makes the attempt again as long as it lacks room that can be made. */
export async function withRoom<T>({ node, makeRoom }: RoomDeps, attempt: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await attempt()
    } catch (error) {
      if (!noInstant.is(error) || error.details.obstacle !== 'room') throw error
      const { lackingBytes = 0 } = error.details
      if (keptBytes(node()) < lackingBytes || !(await makeRoom())) throw error
    }
  }
}
