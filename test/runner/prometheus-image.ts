// Makes the image of Prometheus, unless it is there. The download is no part of the test that uses it, nor of that
// test's time.
import { prometheusArchive } from '../support/monitoring/monitoring.ts'

await prometheusArchive()
