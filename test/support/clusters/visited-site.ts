// A site behind Ingress and a Pod that visits it without pause, for any kind of machine. The visitor keeps its notes on
// the machine's disk, so they can be read without a daemon.
import { equal } from 'node:assert/strict'
import { eventually } from '../eventually.ts'

const notes = '/var/lib/visits'
const patienceMs = 600_000

/** Its scripts end their header lines with LF alone. */
const site = `mkdir -p /w/cgi-bin; cd /w/cgi-bin
printf '#!/bin/sh\\necho Content-Type: text/plain; echo; echo here\\n' | tee page > download
echo 'until [ -e /notes/enough ]; do echo more; sleep 1; done; echo whole' >> download
chmod +x page download; exec httpd -f -p 80 -h /w`

/** Asks through Ingress, and by the Service's name. */
const visitor = `ask() { [ "$(wget -qO- "http://$1/cgi-bin/page" 2>> /notes/failures)" = here ]; }
until ask "$MACHINE" && ask visited; do sleep 1; done
: > /notes/failures
wget -qO- "http://$MACHINE/cgi-bin/download" > /notes/download &
while sleep 0.1; do
  for host in "$MACHINE" visited; do ask "$host" || echo "$(date) $host" >> /notes/failures; done
  echo >> /notes/visits
done`

const podOf = (name: string, nodeName: string, script: string): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: name } },
  spec: {
    nodeName,
    terminationGracePeriodSeconds: 0,
    volumes: [{ name: 'notes', hostPath: { path: notes, type: 'DirectoryOrCreate' } }],
    containers: [
      {
        name,
        image: 'busybox',
        imagePullPolicy: 'IfNotPresent',
        command: ['sh', '-c', script],
        env: [{ name: 'MACHINE', valueFrom: { fieldRef: { fieldPath: 'status.hostIP' } } }],
        volumeMounts: [{ name: 'notes', mountPath: '/notes' }],
      },
    ],
  },
})

/** The objects for `kubectl apply`, with both Pods on this Node. */
export function visitedSite(nodeName: string): string {
  const metadata = { name: 'visited' }
  const defaultBackend = { service: { name: 'visited', port: { number: 80 } } }
  const items = [
    podOf('visited', nodeName, site),
    podOf('visitor', nodeName, visitor),
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: { app: 'visited' }, ports: [{ port: 80 }] } },
    { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata, spec: { defaultBackend } },
  ]
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
}

/** What the visitor has seen. */
export class Visits {
  readonly #shell: (script: string) => string | Promise<string>

  /** `shell` runs a script on the visitor's machine, and returns its output. */
  constructor(shell: (script: string) => string | Promise<string>) {
    this.#shell = shell
  }

  /** Waits until the command succeeds on the machine. */
  async until(command: string): Promise<void> {
    const script = `if { ${command}; } > /dev/null 2>&1; then echo yes; else sleep 0.5; fi`
    await eventually(command, async () => (await this.#shell(script)) === 'yes\n', patienceMs)
  }

  /** Waits for some more visits, and fails if any has failed since the first. */
  async goOn(): Promise<void> {
    await this.until(`test -e ${notes}/visits`)
    const before = Number(await this.#shell(`wc -l < ${notes}/visits`))
    await this.until(`test $(wc -l < ${notes}/visits) -gt ${before + 3}`)
    equal(await this.#shell(`cat ${notes}/failures`), '')
  }

  /** Has `cause` bring another edge process, and checks that the old one ends after the download, which is whole. */
  async outlastTakeover(cause: () => unknown): Promise<void> {
    const old = (await this.#shell('readlink /run/shoal/edge/current')).trim()
    await cause()
    await this.until(`readlink /run/shoal/edge/current | grep -vx ${old}`)
    await this.goOn()
    await this.#shell(`touch ${notes}/enough`)
    await this.until(`! test -e /run/shoal/edge/${old}`)
    await this.goOn()
    equal(await this.#shell(`tail -n 1 ${notes}/download`), 'whole\n')
  }
}
