// All stories that hold Shoal's controllers and scheduler against the real kube-controller-manager and kube-scheduler.
import { stories } from '../../compare/stories/all.ts'
import { itTellsTheSame } from '../../compare/stories/suite.ts'

describe('e2e / kubernetes / all stories', () => {
  itTellsTheSame(stories)
})
