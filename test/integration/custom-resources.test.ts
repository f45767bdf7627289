// Custom resources as people and operators use them: kubectl and the controllers on the real API in process. A definition is accepted, its
// objects behave like any others, and everything goes in the right order.
import { deepEqual, equal, match, notEqual } from 'node:assert/strict'
import type { Startable } from '../../node/base/lifecycle.ts'
import { objectIn, stringIn, withFields } from '../../node/objects/access.ts'
import type { JsonObject } from '../../node/objects/json.ts'
import { ApiFixture } from '../support/api/api-fixture.ts'
import { startControllers } from '../support/controllers/fixture-controllers.ts'
import { widgets } from '../support/api/custom-resources.ts'
import { eventually } from '../support/eventually.ts'
import type { Kubectl } from '../support/kubectl.ts'

const widget = (name: string, spec: JsonObject, metadata: JsonObject = {}): string =>
  JSON.stringify({ apiVersion: 'facts.example.com/v1', kind: 'Widget', metadata: { name, ...metadata }, spec })

describe('integration / custom resources', function () {
  this.timeout(60_000)
  let fixture: ApiFixture
  let controllers: Startable
  let kubectl: Kubectl

  before(async () => {
    fixture = await ApiFixture.start()
    kubectl = fixture.kubectl
    controllers = await startControllers(fixture)
  })
  after(async () => {
    await controllers.stop()
    await fixture.stop()
  })

  const apply = (text: string): Promise<string> => kubectl.ok(['apply', '-f', '-'], text)

  it('a definition is accepted, and its kind is there', async () => {
    match(await apply(JSON.stringify(widgets)), /widgets.facts.example.com created/)
    await kubectl.ok(['wait', '--for=condition=Established', 'crd/widgets.facts.example.com', '--timeout=10s'])
    match(await kubectl.ok(['api-resources', '--api-group=facts.example.com']), /widgets +wd +facts.example.com\/v1 +true +Widget/)
    match(await kubectl.ok(['get', 'crd']), /NAME +CREATED AT\nwidgets.facts.example.com +20\d\d-/)
    match(await kubectl.ok(['explain', 'widget.spec.colour']), /FIELD: colour <string>[^]*ENUM:\n +red/)
    match(await kubectl.ok(['explain', 'widget']), /apiVersion\s+<string>\n\s+\S[^]*kind\s+<string>\n\s+\S[^]*metadata\s+<ObjectMeta>\n\s+\S/)
    match(await kubectl.ok(['explain', 'widget.metadata.labels']), /FIELD: labels <map\[string\]string>/)
  })

  it('kubectl makes, shows, changes and scales objects like any others', async () => {
    match(await apply(widget('one', { size: 3 })), /widget.facts.example.com\/one created/)
    match(await apply(widget('one', { size: 4 })), /configured/)
    match(await apply(widget('one', { size: 4 })), /unchanged/)
    match(await kubectl.ok(['get', 'wd']), /^NAME +SIZE +AGE\none +4 +\d+s\n$/)
    match(await kubectl.ok(['get', 'widgets', '-o', 'wide', '--field-selector', 'spec.colour=red']), /one +4 +red/)
    await kubectl.ok(['patch', 'widget', 'one', '--type=merge', '-p', '{"spec":{"colour":"blue"}}'])
    match(await kubectl.ok(['scale', 'widget', 'one', '--replicas=5']), /scaled/)
    equal(await kubectl.ok(['get', 'widget', 'one', '-o', 'jsonpath={.spec.colour} {.spec.replicas}']), 'blue 5')
    await kubectl.ok(['annotate', 'widget', 'one', 'a=b'])
    match(await kubectl.ok(['describe', 'widget', 'one']), /Colour: +blue/)
    match(await kubectl.ok(['apply', '--server-side', '--force-conflicts', '-f', '-'], widget('one', { size: 6 })), /serverside-applied/)
    const refused = await kubectl.run(['apply', '-f', '-'], widget('two', { size: 7, max: 6 }))
    notEqual(refused.status, 0)
    match(refused.stderr, /size must not exceed max/)
  })

  it('what a widget owns goes with it', async () => {
    const uid = await kubectl.ok(['get', 'widget', 'one', '-o', 'jsonpath={.metadata.uid}'])
    const ownerReferences = [{ apiVersion: 'facts.example.com/v1', kind: 'Widget', name: 'one', uid }]
    await apply(JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'owned', ownerReferences } }))
    await kubectl.ok(['delete', 'widget', 'one'])
    await eventually('the config map is gone', async () => (await kubectl.run(['get', 'configmap', 'owned'])).status !== 0, 40_000)
  })

  it('a namespace takes its widgets along', async () => {
    await kubectl.ok(['create', 'namespace', 'toys'])
    await apply(widget('three', { size: 3 }, { namespace: 'toys' }))
    await kubectl.ok(['delete', 'namespace', 'toys', '--timeout=20s'])
    equal(await kubectl.ok(['get', 'widgets', '--all-namespaces', '-o', 'name']), '')
  })

  it('old objects have what a newer schema fills in', async () => {
    await apply(widget('four', { size: 3 }))
    const spec = objectIn(widgets, 'spec')
    const text = JSON.stringify(withFields(widgets, { spec })).replace('"nullable":true', '"default":"new"')
    match(await apply(text), /configured/)
    equal(await kubectl.ok(['get', 'widget', 'four', '-o', 'jsonpath={.spec.nul}']), 'new')
    match(await kubectl.ok(['get', 'widgets', '-o', 'yaml']), /nul: new/)
  })

  it('a second definition waits for the names that it wants', async () => {
    const names = { plural: 'others', singular: 'other', kind: 'Widget', listKind: 'OtherList' }
    const second = withFields(widgets, { metadata: { name: 'others.facts.example.com' }, spec: withFields(objectIn(widgets, 'spec'), { names }) })
    await apply(JSON.stringify(second))
    await kubectl.ok(['wait', '--for=condition=NamesAccepted=False', 'crd/others.facts.example.com', '--timeout=10s'])
    notEqual((await kubectl.run(['get', 'others'])).status, 0)
  })

  it('a definition goes after its objects, and the names go to who waits', async () => {
    await apply(widget('held', { size: 3 }, { finalizers: ['example.com/hold'] }))
    await kubectl.ok(['delete', 'crd', 'widgets.facts.example.com', '--wait=false'])
    await eventually('the others are gone', async () => await kubectl.ok(['get', 'widgets', '-o', 'name']) === 'widget.facts.example.com/held\n')
    const ending: JsonObject = JSON.parse(await kubectl.ok(['get', 'crd', 'widgets.facts.example.com', '-o', 'json']))
    deepEqual([stringIn(ending, 'metadata', 'deletionTimestamp') === '', objectIn(ending, 'metadata').finalizers], [false, ['customresourcecleanup.apiextensions.k8s.io']])
    notEqual((await kubectl.run(['create', '-f', '-'], widget('late', { size: 3 }))).status, 0)
    await kubectl.ok(['patch', 'widget', 'held', '--type=merge', '-p', '{"metadata":{"finalizers":null}}'])
    await kubectl.ok(['wait', '--for=delete', 'crd/widgets.facts.example.com', '--timeout=20s'])
    await kubectl.ok(['wait', '--for=condition=Established', 'crd/others.facts.example.com', '--timeout=10s'])
    equal(await kubectl.ok(['get', 'others', '-o', 'name']), '')
  })
})
