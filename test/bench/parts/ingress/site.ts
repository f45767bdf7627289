// The site of `bench ingress`: a Pod with a page and a download, and a server for pictures, uploads and WebSockets.
// Both are behind an Ingress, and behind Debian's nginx and Caddy.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { childrenOf } from '../../../../node/platform/process-table.ts'
import { eventually } from '../../../support/eventually.ts'
import type { MeasuredProxy, Programs } from './loads.ts'

/** Where the second server listens on the machine. None of the built-in images has such a one. */
export const socketPort = 9_000

const podScript = [
  'cd /usr/share/nginx/html',
  'yes | head -c 2000 > page',
  'head -c 5000000 /dev/urandom > download',
  "sed -i 's/access_log .*/access_log off; sendfile on; tcp_nopush on;/; s/1024/4096/' /etc/nginx/nginx.conf",
  "exec nginx -g 'daemon off; worker_rlimit_nofile 8192;'",
].join('; ')

/** The objects of the site, with the certificate in `folder`. */
export function siteObjects(folder: string, machineAddress: string): string {
  const encoded = (file: string): string => readFileSync(join(folder, file), 'base64')
  return `
apiVersion: v1
kind: Pod
metadata: { name: web, labels: { app: web } }
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: web
      image: nginx
      imagePullPolicy: IfNotPresent
      command: [sh, -c, ${JSON.stringify(podScript)}]
      resources: { requests: { cpu: 500m } }
---
{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { selector: { app: web }, ports: [{ port: 80 }] } }
---
{ apiVersion: v1, kind: Service, metadata: { name: socket }, spec: { ports: [{ port: 80 }] } }
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: socket, labels: { kubernetes.io/service-name: socket } }
addressType: IPv4
ports: [{ name: "", port: ${socketPort} }]
endpoints: [{ addresses: [${machineAddress}], conditions: { ready: true } }]
---
apiVersion: v1
kind: Secret
metadata: { name: web }
type: kubernetes.io/tls
data: { tls.crt: ${encoded('tls.crt')}, tls.key: ${encoded('tls.key')} }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  tls: [{ hosts: [localhost], secretName: web }]
  rules:
    - host: localhost
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
          - { path: /site, pathType: Prefix, backend: { service: { name: socket, port: { number: 80 } } } }
          - { path: /socket, pathType: Prefix, backend: { service: { name: socket, port: { number: 80 } } } }
`
}

/**
 * It sends the headers that Shoal sends, keeps connections as long, and writes neither logs nor downloads to disk.
 * Only distant uploads are buffered, because nginx otherwise gives them a window of 64 KiB.
 */
const nginxConfiguration = (port: number, backend: string): string => `
daemon off; user root; worker_processes auto; pid nginx-${port}.pid; error_log stderr crit;
events { worker_connections 24000; }
http {
  access_log off; keepalive_requests 1000000000; proxy_max_temp_file_size 0; proxy_read_timeout 1h; send_timeout 5m;
  upstream pod { server ${backend}; keepalive 64; }
  upstream site { server 127.0.0.1:${socketPort}; keepalive 64; }
  client_max_body_size 0; client_body_temp_path bodies;
  map $http_upgrade $upgrading { "" ""; default upgrade; }
  server {
    listen ${port} ssl http2 reuseport;
    ssl_ecdh_curve X25519:P-256;
    ssl_protocols TLSv1.2 TLSv1.3; ssl_certificate tls.crt; ssl_certificate_key tls.key;
    proxy_http_version 1.1;
    proxy_set_header Host $http_host; proxy_set_header Connection $upgrading; proxy_set_header Upgrade $http_upgrade;
    proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Real-IP $remote_addr;
    proxy_set_header X-Forwarded-Proto $scheme; proxy_set_header X-Forwarded-Host $http_host;
    proxy_set_header X-Forwarded-Port $server_port;
    location / { proxy_pass http://pod; }
    location /site { proxy_pass http://site; proxy_request_buffering off; }
    location /site/buffered { proxy_pass http://site; }
    location /socket { proxy_pass http://127.0.0.1:${socketPort}; }
  }
}
`

/** Waits until the page is served at a port. */
export async function whenServed(programs: Programs, port: number): Promise<void> {
  const ask = (): Promise<string> => programs.run('curl', '-skf', '--noproxy', '*', `https://localhost:${port}/page`)
  await eventually(
    `the page at port ${port}`,
    () =>
      ask().then(
        () => true,
        () => false,
      ),
    120_000,
  )
}

let nextNginxPort = 8_443

/** Starts a new nginx with a worker for each core. `backend` is an address with a port. */
export async function startNginx(programs: Programs, folder: string, backend: string): Promise<MeasuredProxy> {
  const port = nextNginxPort++
  const file = join(folder, `nginx-${port}.conf`)
  writeFileSync(file, nginxConfiguration(port, backend))
  const { pid = 0 } = programs.start('/usr/sbin/nginx', '-p', folder, '-c', file)
  await whenServed(programs, port)
  return { port, pids: () => [pid, ...childrenOf(pid)] }
}

const caddyPort = 7_443

const caddyConfiguration = (folder: string, backend: string): string => `{
	admin off
	auto_https off
	ocsp_stapling off
	log {
		level ERROR
	}
	servers {
		protocols h1 h2
	}
}

https://localhost:${caddyPort} {
	tls ${folder}/tls.crt ${folder}/tls.key
	reverse_proxy /site/* 127.0.0.1:${socketPort}
	reverse_proxy ${backend}
}
`

/** Starts Caddy, without HTTP/3. `backend` is an address with a port. */
export async function startCaddy(programs: Programs, folder: string, backend: string): Promise<MeasuredProxy> {
  const file = join(folder, 'Caddyfile')
  writeFileSync(file, caddyConfiguration(folder, backend))
  const { pid = 0 } = programs.start('env', '-i', `HOME=${folder}`, '/usr/bin/caddy', 'run', '--config', file)
  await whenServed(programs, caddyPort)
  return { port: caddyPort, pids: () => [pid] }
}
