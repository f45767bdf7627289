// Programs that nobody here wrote, against one real cluster, each in a Pod where that is its place. They lie in
// strangers/; conda-scheduler.test.ts has the real scheduler.
import { deepEqual } from 'node:assert/strict'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { testClient } from './strangers/client.ts'
import { testControllerManager } from './strangers/controller-manager.ts'
import { testHelm, testHelmWithBuiltIn } from './strangers/helm.ts'
import { testK9s } from './strangers/k9s.ts'
import { testPostgres } from './strangers/postgres.ts'
import { testTraefik } from './strangers/traefik.ts'

describe("e2e / kubernetes / strangers' programs", function () {
  this.timeout(180_000)
  let cluster: TestCluster
  before(async () => {
    cluster = await TestCluster.up()
  })
  after(() => cluster?.purge())
  afterEach(() => deepEqual(cluster.crashes(), []))

  it('Helm installs a chart that asks for a current Kubernetes, tests it, upgrades it, goes back and removes it', () =>
    testHelm(cluster))
  it('Helm installs a chart that brings built-in definitions, which outlive it', () => testHelmWithBuiltIn(cluster))
  it('the JavaScript client, in a Pod, follows, changes and enters Pods', () => testClient(cluster))
  it('k9s shows Pods as they come, their use, their logs and a shell', () => testK9s(cluster))
  it('all informers of kube-controller-manager get in sync by streamed lists, and stay so', () =>
    testControllerManager(cluster))
  it('Traefik is an Ingress controller beside that of Shoal', () => testTraefik(cluster))
  it('PostgreSQL in a StatefulSet has every row that it confirmed, after its machine was killed', () =>
    testPostgres(cluster))
})
