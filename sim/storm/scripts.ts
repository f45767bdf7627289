// Scripts: the few orders of events that chance meets too seldom, played step by step on the stage of storms. Each is the
// shortest way to the mistake that a rule of Raft prevents; with the rule in place nothing happens. A bug that a storm found
// may stand here too, once it is understood well enough to be told.
import { required } from '../../protocol/base/assert.ts'
import type { PeerId } from '../../protocol/base/ids.ts'
import { lateEaseMs } from '../../protocol/base/lateness.ts'
import { electionMaxMs, electionMinMs, heartbeatMs, lateTickMs, lostLeaderSpreadMs, missedMostMs, patienceMost } from '../../protocol/consensus/limits.ts'
import { demand } from '../violation.ts'
import { Stage } from './stage.ts'
import type { UnderWay } from './stage.ts'

export interface Script {
  readonly name: string
  readonly play: (recording: boolean) => Stage
}

/** Plays a script; answers what it violated. */
export function playScript(script: Script): Error | undefined {
  try {
    script.play(false)
    return undefined
  } catch (error) {
    if (!(error instanceof Error)) throw error
    return error
  }
}

function stageOf(voters: readonly PeerId[], learners: readonly PeerId[], recording: boolean): Stage {
  return new Stage({ seed: 1, configuration: { voters, learners, witnesses: [] }, keptEntries: 1000, sharedSyncs: true, recording })
}

const between = (peers: readonly PeerId[]) => (one: UnderWay): boolean => peers.includes(one.from) && peers.includes(one.to)

/** Lets these peers, and only these, exchange everything and sync it. */
function settle(stage: Stage, peers: readonly PeerId[]): void {
  for (let i = 0; i < 6; i++) {
    stage.deliver(between(peers))
    for (const id of peers) while (stage.peer(id).pending > 0) stage.peer(id).sync()
  }
}

/** `id` is elected by `voters`; what it sends to them as a leader is not delivered yet. */
function elect(stage: Stage, id: PeerId, voters: readonly PeerId[]): void {
  const candidate = stage.peer(id)
  const votes = (one: UnderWay): boolean => between([id, ...voters])(one) && /ote/.test(one.message.kind)
  // The first attempt may only teach it the newest term.
  for (let attempt = 0; attempt < 3 && !candidate.raft.isLeader; attempt++) {
    // They would have stood themselves; nobody hears of it, and it is over when the candidate stands.
    for (const voter of voters) {
      stage.peer(voter).wait()
      // In short steps, since the time that a peer stands still does not count.
      for (let ms = 0; ms < patienceMost * lostLeaderSpreadMs; ms += lateTickMs) stage.peer(voter).tick(lateTickMs)
    }
    stage.underWay = []
    candidate.wait()
    for (let i = 0; i < 4 && !candidate.raft.isLeader; i++) {
      stage.deliver(votes)
      for (const peer of [id, ...voters]) if (!candidate.raft.isLeader) while (stage.peer(peer).pending > 0) stage.peer(peer).sync()
    }
  }
  demand(candidate.raft.isLeader, 'script', () => `${id} was not elected: ${JSON.stringify(candidate.raft.status())}`)
}

/**
 * Raft's figure 3.7. An entry of term 1 reaches a majority only in a later term, whose leader must not call it committed
 * before an entry of its own: a peer with a newer entry, which never saw it, is elected next and replaces it.
 */
function oldTermByCounting(recording: boolean): Stage {
  const stage = stageOf(['a', 'b', 'c', 'd', 'e'], [], recording)
  elect(stage, 'a', ['b', 'c'])
  settle(stage, ['a', 'b', 'c', 'd', 'e'])
  stage.propose(stage.peer('a'))
  settle(stage, ['a', 'b'])
  elect(stage, 'e', ['c', 'd'])
  stage.peer('e').sync()
  stage.underWay = []
  // The first leader comes back with its old entry and brings it to 'c', together with its no-op; neither is saved yet.
  stage.peer('a').crashAfter(0)
  elect(stage, 'a', ['b', 'c'])
  stage.peer('a').sync()
  stage.deliver(between(['a', 'b', 'c']))
  // 'c' saves what is old and loses what is new, in the middle of the write.
  stage.peer('c').crashAfter(1)
  for (let i = 0; i < 4; i++) {
    stage.peer('a').tick(110)
    stage.deliver(between(['a', 'b', 'c']))
  }
  // Now three of five have the old entry; but 'e' can still be elected, and replaces it.
  for (const id of ['a', 'b', 'c', 'e']) stage.peer(id).crashAfter(0)
  elect(stage, 'e', ['c', 'd'])
  settle(stage, ['b', 'c', 'd', 'e'])
  stage.peer('e').tick(110)
  settle(stage, ['a', 'b', 'c', 'd', 'e'])
  return stage
}

/**
 * Ongaro's mistake of 2015. A leader adds a voter and reaches nobody with it; the next one removes a voter before anything
 * of its own term is committed. The two configurations have majorities that do not meet: both go on by themselves.
 */
function changeBeforeNoop(recording: boolean): Stage {
  const stage = stageOf(['a', 'b', 'c', 'd'], ['e'], recording)
  elect(stage, 'a', ['b', 'c'])
  settle(stage, ['a', 'b', 'c', 'd', 'e'])
  stage.peer('a').raft.proposeConfiguration({ voters: ['a', 'b', 'c', 'd', 'e'], learners: [], witnesses: [] })
  stage.peer('a').drive()
  stage.peer('a').sync()
  elect(stage, 'b', ['c', 'd'])
  stage.peer('b').raft.proposeConfiguration({ voters: ['b', 'c', 'd'], learners: ['e'], witnesses: [] })
  stage.peer('b').drive()
  settle(stage, ['b', 'c'])
  stage.peer('a').crashAfter(0)
  elect(stage, 'a', ['d', 'e'])
  settle(stage, ['a', 'd', 'e'])
  return stage
}

/**
 * What the leader knows is not answered again, but an append that brought something new is, in whatever round it came: a
 * write waits for no heartbeat.
 */
function newMatchWithinRound(recording: boolean): Stage {
  const stage = stageOf(['a', 'b', 'c'], [], recording)
  const all = ['a', 'b', 'c']
  elect(stage, 'a', ['b', 'c'])
  settle(stage, all)
  for (let write = 0; write < 2; write++) {
    stage.propose(stage.peer('a'))
    // No clock ticks in here, so that no new round begins.
    settle(stage, all)
    for (const id of all) {
      const { commit } = stage.peer(id).raft
      const { lastIndex } = stage.peer('a').raft.status()
      demand(commit === lastIndex, 'script', () => `${id} knows ${commit} of ${lastIndex} as committed before the next heartbeat`)
    }
  }
  return stage
}

/**
 * Questions that come to a leader after another was elected, of which it has not heard. The one that was sent before the election is
 * answered, for its read began before. Of the others each would show too little: those of voters that have voted for the next leader,
 * that of a peer which has no vote, and the leader's own read, for which no question speaks.
 */
function questionsAtFormerLeader(recording: boolean): Stage {
  const stage = stageOf(['a', 'b', 'c'], ['d'], recording)
  const former = stage.peer('a')
  elect(stage, 'a', ['b', 'c'])
  settle(stage, ['a', 'b', 'c', 'd'])
  stage.read(former, stage.peer('b'))
  const early = required(stage.underWay.pop(), 'the question')
  elect(stage, 'b', ['c'])
  settle(stage, ['b', 'c'])
  stage.read(former)
  stage.arrive(early)
  for (const id of ['b', 'c', 'd']) stage.read(former, stage.peer(id))
  stage.deliver(({ message }) => message.kind === 'read')
  former.tick(heartbeatMs)
  demand(former.raft.isLeader && stage.reads === 1, 'script', () => `${stage.reads} reads were answered`)
  return stage
}

/** Two stand in one term, and the voter between them starts anew after its vote for the first. Had it forgotten that, both would lead. */
function voteOverRestart(recording: boolean): Stage {
  const stage = stageOf(['a', 'b', 'c'], [], recording)
  const voter = stage.peer('b')
  const only = (id: PeerId, kinds: readonly string[]) => (one: UnderWay): boolean => between([id, 'b'])(one) && one.message.kind === kinds[one.from === id ? 0 : 1]
  for (const id of ['a', 'c']) {
    stage.peer(id).wait()
    stage.deliver(only(id, ['preVote', 'preVoteReply']))
    stage.peer(id).sync()
  }
  for (const id of ['a', 'c']) {
    stage.deliver(only(id, ['vote']))
    voter.sync()
    stage.deliver(only(id, ['vote', 'voteReply']))
    voter.crashAfter(0)
  }
  demand(stage.peer('a').raft.isLeader && stage.peer('c').raft.term === stage.peer('a').raft.term, 'script', () => 'the two did not stand in one term')
  return stage
}

/** Three of which 'a' has led for so long that nobody remembers how late the election was. */
function calmStage(recording: boolean): Stage {
  const stage = stageOf(['a', 'b', 'c'], [], recording)
  elect(stage, 'a', ['b', 'c'])
  for (let ms = 0; ms < patienceMost * lateEaseMs; ms += lateTickMs) {
    for (const peer of stage.peers) peer.tick(lateTickMs)
    settle(stage, ['a', 'b', 'c'])
  }
  stage.propose(stage.peer('a'))
  settle(stage, ['a', 'b', 'c'])
  return stage
}

const nobodyStands = (stage: Stage): boolean => stage.underWay.every(({ message }) => message.kind !== 'preVote')

/** A leader that is heard later each time, and at last after twice an election timeout. Nobody stands, for timeouts grow with the delays. */
function leaderEverLater(recording: boolean): Stage {
  const stage = calmStage(recording)
  for (let silentMs = electionMinMs - lateTickMs; silentMs < 2 * electionMaxMs; silentMs += lateTickMs) {
    for (let ms = 0; ms < silentMs; ms += lateTickMs) stage.peer('b').tick(lateTickMs)
    demand(nobodyStands(stage), 'script', () => `b stands after ${silentMs} ms`)
    stage.propose(stage.peer('a'))
    settle(stage, ['a', 'b', 'c'])
  }
  return stage
}

/** A follower stood still for longer than an election timeout. Its leader may have done so too, and gets a moment to be heard. */
function followerWakesFirst(recording: boolean): Stage {
  const stage = calmStage(recording)
  stage.peer('b').tick(missedMostMs)
  for (let ms = 0; ms < heartbeatMs; ms += lateTickMs) stage.peer('b').tick(lateTickMs)
  demand(nobodyStands(stage), 'script', () => 'b stands as soon as it wakes')
  return stage
}

export const scripts: readonly Script[] = [
  { name: "an old term's entry is not committed by counting (P9)", play: oldTermByCounting },
  { name: 'no change of members before the no-op (P8)', play: changeBeforeNoop },
  { name: 'a write is answered without a heartbeat', play: newMatchWithinRound },
  { name: 'questions that come to a former leader (P11)', play: questionsAtFormerLeader },
  { name: 'a vote outlasts a restart (P2)', play: voteOverRestart },
  { name: 'a leader that is ever later stays (P14, P19)', play: leaderEverLater },
  { name: 'a follower that wakes before its leader waits for it (P12, P19)', play: followerWakesFirst },
]
