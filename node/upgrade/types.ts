// What upgrades and turns to reboot both stand on.
import type { Transaction, TransactionResult } from '../../protocol/message/transaction.ts'
import type { Clock } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import type { StateReader } from '../store/types.ts'

export interface UpgradeGround {
  readonly store: StateReader
  readonly clock: Clock
  readonly logger: Logger
  readonly commit: (transaction: Transaction, timeoutMs: number) => Promise<TransactionResult>
}
