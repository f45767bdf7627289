// A sample of `shoal bench power-cuts`: the cuts after which most files are new, and so empty on disk.
import { ok } from 'node:assert/strict'
import { campaign, type Cut } from '../../bench/parts/power-cuts/campaign.ts'
import { volumeRestore } from '../../bench/parts/power-cuts/data.ts'
import { upload } from '../../bench/parts/power-cuts/deploying.ts'
import { boot } from '../../bench/parts/power-cuts/upkeep.ts'

const cuts: readonly Cut[] = [{ moment: { afterMs: 0 }, commitsJournal: true, killsCommand: true }]

describe('e2e / sites / power cuts', function () {
  this.timeout(600_000)

  for (const activity of [boot, upload, volumeRestore]) {
    it(`the site comes back with all that was acknowledged: ${activity.name}`, async () => {
      for await (const { wasFinished } of campaign(activity, cuts)) ok(wasFinished)
    })
  }
})
