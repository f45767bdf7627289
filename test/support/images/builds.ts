// Projects that can be built without a registry, and a buildah whose images and cache lie in a folder of the test.
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The environment of a builder that keeps all in this folder. Another folder is another laptop. */
export function buildahIn(folder: string): NodeJS.ProcessEnv {
  mkdirSync(folder, { recursive: true })
  const storage = join(folder, 'storage.conf')
  writeFileSync(storage, `[storage]\ndriver = "vfs"\nrunroot = "${folder}/run"\ngraphroot = "${folder}/graph"\n`)
  return {
    ...process.env,
    SHOAL_BUILDER: 'buildah',
    CONTAINERS_STORAGE_CONF: storage,
    BUILDAH_ISOLATION: 'chroot',
    TMPDIR: folder,
    XDG_CACHE_HOME: folder,
  }
}

const webDockerfile = `FROM scratch
COPY busybox /bin/busybox
COPY page /www/index.html
EXPOSE 8080
STOPSIGNAL SIGKILL
CMD ["/bin/busybox", "httpd", "-f", "-p", "8080", "-h", "/www"]
`

/** Writes a web server of two layers, Debian's busybox-static and a page, and says where. */
export function writeWebProject(folder: string, page: string): string {
  mkdirSync(folder, { recursive: true })
  copyFileSync('/bin/busybox', join(folder, 'busybox'))
  writeFileSync(join(folder, 'page'), page)
  writeFileSync(join(folder, 'Dockerfile'), webDockerfile)
  return folder
}
