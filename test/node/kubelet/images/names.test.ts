// Names of images: the reference grammar of container registries, and the API's default pull policy.
import { equal } from 'node:assert/strict'
import { completeImageName, imageNameError, namesImage, pullPolicy } from '../../../../node/kubelet/images/names.ts'

describe('kubelet / images / names', () => {
  const cases: readonly (readonly [string, string])[] = [
    ['nginx', 'docker.io/library/nginx:latest'], ['nginx:1.22', 'docker.io/library/nginx:1.22'], ['user/app', 'docker.io/user/app:latest'],
    ['registry.k8s.io/pause:3.6', 'registry.k8s.io/pause:3.6'], ['localhost/x', 'localhost/x:latest'], ['host:5000/a/b', 'host:5000/a/b:latest'], ['host:5000/a/b:2', 'host:5000/a/b:2'],
    ['nginx@sha256:abc', 'docker.io/library/nginx@sha256:abc'], ['docker.io/nginx', 'docker.io/library/nginx:latest'], ['index.docker.io/library/nginx', 'docker.io/library/nginx:latest'],
  ]
  for (const [name, complete] of cases) it(`${name} -> ${complete}`, () => equal(completeImageName(name), complete))
  it('finds an image in all containers of a Pod', () => {
    const pod = { metadata: {}, spec: { initContainers: [{ name: 'i', image: 'user/app' }], containers: [{ name: 'c', image: 'nginx:1.22' }] } }
    equal(namesImage(pod, 'docker.io/user/app:latest') && namesImage(pod, 'docker.io/library/nginx:1.22'), true)
    equal(namesImage(pod, 'docker.io/library/nginx:latest'), false)
    equal(namesImage({ spec: { volumes: [{ name: 'site', image: { reference: 'nginx' } }] } }, 'docker.io/library/nginx:latest'), true)
  })
  it('says what is wrong with a name', () => {
    const digest = `sha256:${'a'.repeat(64)}`
    for (const name of ['nginx', 'a.b:5000/c_d/e-f.g__h:V1.x', `nginx@${digest}`, `nginx:1@${digest}`, '[::1]:5000/a']) equal(imageNameError(name), undefined, name)
    for (const name of ['', ' nginx', 'nginx:', 'nginx:a b', 'nginx@sha256:abc', 'a//b', '-x', 'a..b', 'nginx\n']) equal(imageNameError(name), 'invalid reference format', name)
    equal(imageNameError('Nginx'), 'invalid reference format: repository name (library/Nginx) must be lowercase')
  })
  it('pulls latest always, others when they are missing', () => {
    equal(pullPolicy('nginx', undefined), 'Always')
    equal(pullPolicy('nginx:1', undefined), 'IfNotPresent')
    equal(pullPolicy('nginx@sha256:abc', ''), 'IfNotPresent')
    equal(pullPolicy('nginx', 'Never'), 'Never')
  })
})
