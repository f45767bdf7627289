// The last step of `shoal add`: the Pod network check of `shoal doctor`, run on a machine that was added.
import { setTimeout as sleep } from 'node:timers/promises'
import type { DoctorReport, PodNetworkCheck } from '../../base/control.ts'
import { podNetworkLines, podNetworkProblems } from '../../why/network/check-words.ts'
import type { Progress } from '../progress.ts'
import { podNetworkBroken, stepFailed } from './errors.ts'
import type { Machine } from './machine.ts'

/** Machines that have just joined are still finding their paths to each other. The last result counts. */
const maxRounds = 3
const pauseMs = 3_000

async function checkOn(machine: Machine): Promise<DoctorReport['podNetwork']> {
  try {
    const report: DoctorReport = JSON.parse(await machine.run({ name: 'doctor' }))
    return report.podNetwork
  } catch (error) {
    if (!stepFailed.is(error)) throw error
    return [{ node: machine.host, unchecked: `\`shoal doctor\` failed: ${error.details.reason}` }]
  }
}

const mayImprove = (check: PodNetworkCheck): boolean => 'unchecked' in check || podNetworkProblems(check).length > 0

/** Prints the result. Throws SHOAL_POD_NETWORK_BROKEN, but not for a machine that could not be checked. */
export async function checkNetwork(
  machines: readonly Machine[],
  progress: Progress,
  pause = (): Promise<void> => sleep(pauseMs),
): Promise<void> {
  progress.step('checking the Pod network')
  const problems: string[] = []
  for (const machine of machines) {
    let checks = await checkOn(machine)
    for (let round = 1; round < maxRounds && checks?.some(mayImprove) === true; round++) {
      await pause()
      checks = await checkOn(machine)
    }
    for (const line of podNetworkLines(checks)) progress.step(line)
    problems.push(...(checks ?? []).flatMap(podNetworkProblems).map(({ text }) => text))
    // A trusted machine checks the others too; a guest only itself.
    if (checks !== undefined && checks.length > 1) break
  }
  if (problems.length > 0) throw podNetworkBroken.make({ problems })
}
