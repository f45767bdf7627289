// The time at which a rollback is said to have been noticed.
import { ok } from 'node:assert/strict'
import { historyLevel } from '../../../protocol/base/levels.ts'
import { TestCluster } from './harness.ts'

describe('protocol / engine / notice of a rollback', () => {
  it("is dated by the cluster's time, although the peer's clock showed that of its snapshot", () => {
    const cluster = TestCluster.start(['a', 'b', 'c'], { level: historyLevel })
    cluster.run(10_000)
    const peer = cluster.peer('c')
    const snapshot = structuredClone({ disk: peer.disk, durable: peer.durable })
    cluster.propose('a', { set: 'x' })
    cluster.run(60_000)
    cluster.crash('c')
    Object.assign(peer.disk, snapshot.disk)
    peer.durable = snapshot.durable
    cluster.restart('c')
    let behindMs = 7 * 86_400_000
    const tick = peer.engine.tick.bind(peer.engine)
    peer.engine.tick = (nowMs, wallMs) => tick(nowMs, wallMs - behindMs)
    const rollback = () => peer.engine.status().history?.rollback
    cluster.until('the notice', 20_000, () => rollback() !== undefined)
    const realMs = (rollback()?.noticedMs ?? 0) + behindMs
    cluster.until('it to catch up', 20_000, () => rollback()?.hasCaughtUp === true)
    behindMs = 0
    cluster.run(120_000)
    behindMs = -86_400_000
    cluster.run(1_000)
    ok(Math.abs((rollback()?.noticedMs ?? 0) - realMs) < 1_000)
  })
})
