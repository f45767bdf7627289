// All stories, and how some of them are played side by side.
import { messageOf } from '../../../node/base/errors.ts'
import { Slots } from '../../../node/base/slots.ts'
import { deploymentStories } from './deployments.ts'
import { housekeepingStories } from './housekeeping.ts'
import { jobStories } from './jobs.ts'
import { schedulingStories } from './scheduling.ts'
import { serviceAndVolumeStories } from './services-and-volumes.ts'
import { type Finding, type Sides, Stage, type StageOptions, type Story } from './stage.ts'
import { statefulAndDaemonSetStories } from './stateful-and-daemon-sets.ts'

export const stories: readonly Story[] = [
  ...deploymentStories,
  ...statefulAndDaemonSetStories,
  ...jobStories,
  ...housekeepingStories,
  ...serviceAndVolumeStories,
  ...schedulingStories,
]

const storiesAtOnce = 16

export interface PlayOptions extends Omit<StageOptions, 'namespace'> {
  /** Ends the names of the namespaces. */
  readonly suffix: string
}

/** What each story found, in their order. A story that cannot go on has that as its last finding. */
export function play(
  chosen: readonly Story[],
  sides: Sides,
  options: PlayOptions,
): readonly Promise<readonly Finding[]>[] {
  const slots = new Slots(storiesAtOnce)
  return chosen.map((story) =>
    slots.run(async () => {
      const stage = new Stage(sides, { ...options, namespace: `${story.name}-${options.suffix}` })
      try {
        await stage.open()
        await story.play(stage)
        return stage.findings
      } catch (error) {
        return [...stage.findings, { step: 'it could not go on', differences: messageOf(error).split('\n') }]
      }
    }),
  )
}
