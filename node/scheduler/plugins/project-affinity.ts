// Keeps the Pods of a project of `shoal deploy` together; ../projects/ranking.ts has the criteria.
import { followsProject, Ranking } from '../projects/ranking.ts'
import type { Plugin } from '../types.ts'

/** It gives no points: an emptier machine, or one that has the image, must never outweigh the project's data. */
export const projectAffinity: Plugin = {
  name: 'ProjectAffinity',
  weight: 0,
  prepare: (pod, surroundings) => {
    if (!followsProject(pod)) return {}
    return {
      hasFavourites: true,
      shortlist: (candidates, nodes) => new Ranking(pod, { ...surroundings, nodes }).best(candidates),
    }
  },
}
