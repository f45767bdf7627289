// Builds a release for tests, with the real packages from npm's registry and from Debian.
import { equal } from 'node:assert/strict'
import { join } from 'node:path'
import { runCommand } from '../../../node/platform/processes.ts'

/** The folder with the release's files. To test a release that is already built, set SHOAL_TEST_RELEASE to its folder. */
export async function builtRelease(work: string, ...args: readonly string[]): Promise<string> {
  const built = process.env['SHOAL_TEST_RELEASE']
  if (built !== undefined) return built
  const out = join(work, 'dist')
  const script = join(import.meta.dirname, '../../../.ci/release/build.sh')
  const { status, stderr } = await runCommand(script, ['--out', out, ...args])
  equal(status, 0, stderr)
  return out
}
