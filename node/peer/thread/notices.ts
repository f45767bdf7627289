// The main thread's side of the boards: each beat says that it lives and how far its works are, and brings how the
// engine stands. The peer thread sleeps on. It decides nothing by either.
import type { EngineStatus } from '../../../protocol/engine/types.ts'
import type { WorkReport } from '../../../protocol/message/ownership.ts'
import { NoticeBoard } from '../../platform/notice-board.ts'
import type { Boards, Order } from '../types.ts'

export class Notices {
  readonly #beats: NoticeBoard<readonly WorkReport[]>
  readonly #status: NoticeBoard<EngineStatus>
  readonly #send: (order: Order) => void
  readonly #stands: (status: EngineStatus) => void

  /** `send` wakes the peer thread, if there is no room on the board. `stands` is called with each new status. */
  constructor({ beats, status }: Boards, send: (order: Order) => void, stands: (status: EngineStatus) => void) {
    this.#beats = new NoticeBoard(beats)
    this.#status = new NoticeBoard(status)
    this.#send = send
    this.#stands = stands
  }

  beat(reports: readonly WorkReport[]): void {
    if (!this.#beats.write(reports)) this.#send({ kind: 'beat', reports })
    const status = this.#status.news()
    if (status !== undefined) this.#stands(status)
  }

  /** A message brought a status; what lies on the board may be older. */
  told(status: EngineStatus): void {
    this.#status.news()
    this.#stands(status)
  }
}
