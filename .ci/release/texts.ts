// The text files of a release: its notes, its installer, and the list of dependencies. Pure.
import { ok } from 'node:assert/strict'
import type { LockedPackage } from '../../node/cli/installing/native-packages.ts'

/** The section of CHANGELOG.md on a version. Links into the repository become text, since they lead nowhere outside. */
export function releaseNotes(changelog: string, version: string): string {
  const section = changelog.split(/^## /m).find((text) => text.startsWith(`${version}\n`))
  ok(section !== undefined, `CHANGELOG.md has no section "## ${version}"`)
  return `## Shoal ${section.trim().replaceAll(/\[([^\]]+)\]\((?!https:)([^)]+)\)/g, '$1 (`$2`)')}\n`
}

/** install.sh with its default download address, which may be empty. */
export function installerFor(script: string, url: string): string {
  ok(/^(https?:\/\/[^\s'?#]+)?$/.test(url), 'SHOAL_DOWNLOAD_URL must be the https:// address of a directory')
  return script.replace("default_url=''", () => `default_url='${url}'`)
}

/** All that a release includes of other projects, with the licenses. */
export function dependencyList(packages: readonly LockedPackage[], busyboxVersion: string): string {
  const rows = packages.map(({ name, version, license }) => {
    ok(license !== undefined, `package-lock.json names no license for ${name}`)
    return `| ${name} | ${version} | ${license} |`
  })
  return `# Dependencies

The npm packages are in \`node_modules\`, with their license files. Node.js lists the libraries that it includes in its
own \`LICENSE\`. The pause image of the Linux releases contains Debian's busybox-static, whose source code is in
\`busybox-source.tar.gz\`.

| package | version | license |
| --- | --- | --- |
| busybox-static (Debian) | ${busyboxVersion} | GPL-2.0-only; linked with glibc, LGPL-2.1-or-later |
${[...new Set(rows)].toSorted().join('\n')}
`
}
