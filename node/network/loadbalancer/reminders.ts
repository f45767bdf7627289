// When a peer says again that it has its load balancer addresses. Another peer claims one only while the two see
// members or Services differently, so that is often after a change and seldom at rest: each time runs two programs. It
// counts turns, and announces nothing.
import { announcementsAfterChange, restingAnnouncementTurns } from '../limits.ts'

export class Reminders {
  #turns = 0

  /** Something has changed that the ranking goes by. */
  changed(): void {
    this.#turns = 0
  }

  /** Each `announceEveryMs`: whether to announce now. */
  isDue(): boolean {
    return (
      ++this.#turns <= announcementsAfterChange ||
      (this.#turns - announcementsAfterChange) % restingAnnouncementTurns === 0
    )
  }
}
