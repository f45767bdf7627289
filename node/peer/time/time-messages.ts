// The question for the cluster's time and its answer, as frames between members. Read with care: the other side may run
// another version.
import type { TimeAnswer, TimeReport, WrongClock } from '../../../protocol/time/timekeeper.ts'
import { isObject, parseObject, type Json } from '../records.ts'

/** What a Date can hold. */
const mostMs = 8.64e15

const isTime = (value: unknown): value is number => typeof value === 'number' && Math.abs(value) < mostMs

/** The frame of a question. */
export const timeQuestion = (report: TimeReport): Uint8Array => Buffer.from(JSON.stringify({ what: 'time', ...report }))

/** Undefined for a question about something else. */
export function readTimeQuestion(frame: Uint8Array): TimeReport | undefined {
  const { what, machineMs, sureMs } = parseObject(frame) ?? {}
  return what === 'time' && isTime(machineMs) ? { machineMs, sureMs: isTime(sureMs) ? sureMs : undefined } : undefined
}

/** The frame of an answer, or of none. */
export const timeAnswer = (answer: TimeAnswer | undefined): Uint8Array => Buffer.from(JSON.stringify(answer ?? {}))

/** Undefined if the other did not tell the time. */
export function readTimeAnswer(frame: Uint8Array): TimeAnswer | undefined {
  const { timeMs, isSure, wrong } = parseObject(frame) ?? {}
  if (!isTime(timeMs) || !Array.isArray(wrong)) return undefined
  return { timeMs, isSure: isSure === true, wrong: wrong.filter(isObject).flatMap(readWrongClock) }
}

const readWrongClock = ({ peer, aheadMs }: Json): readonly WrongClock[] =>
  typeof peer === 'string' && typeof aheadMs === 'number' ? [{ peer, aheadMs }] : []
