// Projects that use every spelling of the Compose Specification that Shoal reads. Docker Compose and a real Kubernetes
// judge them.
import type { ReadOptions } from '../../../node/deploy/compose/types.ts'
import type { Files } from './folders.ts'

export interface Sample {
  readonly files: Files
  readonly options?: Partial<ReadOptions>
}

const variables: Sample = {
  options: { environment: { SHELL_WINS: 'shell', FROM_SHELL: 'a$b', EMPTY: '', HOME: '/nonexistent' } },
  files: {
    '.env': String.raw`# a comment
SHELL_WINS=file
TAG=1.27
export EXPORTED = spaced
DERIVED=$TAG-$SHELL_WINS
`,
    'app.env': String.raw`PLAIN=a b  # comment
HASH=a#b
SINGLE='$TAG \n it\'s'
DOUBLE="$TAG \$TAG \"q\" \t\n\\ \d" # comment
LINES="one
two"
YAML_LIKE: value
dotted.name=1
NOTHING=
FROM_SHELL
NOT_IN_SHELL
OVERRIDDEN=first
EARLIER=$PLAIN!
JSON={"a": "b"}
`,
    'later.env': 'OVERRIDDEN=second\nOWN=file\n',
    'raw.env': 'RAW="$TAG" # all of it\n# comment\n',
    'compose.yaml': `
name: shop-\${EXPORTED}
services:
  web:
    image: nginx:\${TAG}
    env_file: [app.env, later.env, { path: none.env, required: false }, { path: raw.env, format: raw }]
    environment:
      OWN: own
      A: \${UNSET:-default} \${EMPTY:-default} \${EMPTY-default} \${UNSET-default}
      B: \${TAG:+set} \${EMPTY:+set} \${EMPTY+set} \${UNSET+set}
      C: \${UNSET:-\${ALSO:-\${TAG}}}/\${TAG:?needed}/\${EMPTY?needed}
      D: $$TAG $$$TAG $TAG$TAG 5$ $1 $(date) $ x $$$$
      E: '\${UNSET:-{"a":{"b":1}}} end'
      F: \${DERIVED} \${COMPOSE_PROJECT_NAME} \${FROM_SHELL} \${UNSET}
      G: |
        two "quoted"
        'lines'
      H: >-
        folded
        text
      SHELL_WINS:
      NOWHERE:
      TYPED_1: 1.10
      TYPED_2: 010
      TYPED_3: 0x1F
      TYPED_4: True
      TYPED_5: yes
      TYPED_6: 12345678901234567
      TYPED_7: 1_000
      TYPED_8: "010"
      TYPED_9: 22:22
      TYPED_10: !!str 1.0
      TYPED_11: -5
      TYPED_12: 08
      UNICODE: "grüße \\u263A"
  list:
    image: nginx
    environment: [A=1=2, B=, TAG, 'Q="quoted"', A=last]
    labels: [a.b=c, alone]
`,
  },
}

const commands: Sample = {
  files: String.raw`
services:
  quotes: { image: busybox, command: "sh -c 'echo \"a  b\" $$HOME' \"x 'y'\" a\\ b \"\" c'd'\"e\"" }
  folded:
    image: busybox
    entrypoint: /bin/sh -c
    command: >
      "echo one &&
       echo \"two\""
  escapes:
    image: busybox
    command: printf "a\nb\\c" 'a\nb' a\tb
  cut: { image: busybox, command: npm install && npm start }
  redirected: { image: busybox, command: run it 2>/dev/null }
  substitution: { image: busybox, command: echo $$(date +%s) a=$$b }
  list:
    image: busybox
    entrypoint: []
    command: [
      sleep, "1",
    # a comment
    "two
    lines"
    ]
    healthcheck: { test: [CMD, "true"], interval: 1m30s, retries: 5, start_interval: 1s, start_period: 20m }
  empty: { image: busybox, entrypoint: "", command: x, healthcheck: { test: exit 0, interval: 500ms } }
  off: { image: busybox, healthcheck: { test: [NONE] }, post_start: [{ command: touch /up }], pre_stop: [{ command: [sync] }] }
`,
}

const ports: Sample = {
  files: `
services:
  web:
    image: nginx
    x-shoal: { host: [shop.example.org, "*.shop.example.org"], port: 80 }
    ports:
      - 3000
      - "3001-3002"
      - 8080:80
      - 8080:80
      - "9090-9091:8080-8081"
      - "8000-8010:82"
      - "6060:6060/udp"
      - "6060:6060/TCP"
      - "0.0.0.0:7000:7000"
      - "[::]:7000:7000"
      - { target: 443, published: "8443", name: tls, app_protocol: https }
      - { target: 53, published: 5353, protocol: udp, mode: ingress }
    expose: [80, "81", 90-92/udp]
  local:
    image: nginx
    ports: ["127.0.0.1:8001:8001", "127.0.0.1::5000", "[::1]:6001:6001", "::1:6000:6000", { target: 1, published: 1001, mode: host }]
    extra_hosts: ["a:192.0.2.1", "b=2001:db8::1", "host.docker.internal:host-gateway"]
  9_Lives:
    image: nginx
    container_name: Cat.Box
    hostname: cat
    links: ["local:near"]
    extra_hosts: { c: 192.0.2.2 }
    dns_search: example.org
    dns_opt: ["ndots:1", use-vc]
    networks: { default:, inner: { aliases: [cat_2] }, shared: }
  machine: { image: nginx, network_mode: host, pid: host, ipc: host }
  alone: { image: nginx, network_mode: none }
  hidden: { image: nginx, networks: [inner], deploy: { endpoint_mode: dnsrr } }
networks: { inner: { internal: true }, shared: { external: true, name: Proxy_Net } }
`,
}

const storage: Sample = {
  options: { environment: { TOKEN: 'hush', HOME: '/nonexistent' } },
  files: {
    'conf/a.conf': 'a',
    'conf/deep/b c.bin': Uint8Array.of(0, 255, 1),
    'run.sh': '#!/bin/sh\n',
    'data/seed.txt': 'seed',
    'big/file': 'x'.repeat(2 ** 20 + 1),
    'password.txt': 'hush\n',
    'compose.yaml': `
services:
  web:
    image: nginx
    shm_size: 1.5g
    tmpfs: [/run, "/tmp:size=64m"]
    volumes:
      - db_data:/one
      - db_data:/two:ro,nocopy
      - /anonymous/
      - ./conf:/etc/app:ro,z
      - ./run.sh:/etc/app/run.sh:ro
      - ./data:/data
      - ./big:/big:ro
      - ~/home:/home/app
      - /etc/localtime:/etc/localtime:ro
      - /srv/media:/media:rslave
      - { type: volume, source: sized, target: /part, read_only: true, volume: { subpath: a/b } }
      - { type: tmpfs, target: /scratch, tmpfs: { size: 1048576 } }
      - share:/share
      - theirs:/theirs
    configs: [plain, { source: inline, target: /etc/inline, mode: 0440 }, { source: there, mode: "0400" }]
    secrets: [password, { source: token, target: api-token }, { source: other, target: /key }]
  backup: { image: busybox, volumes_from: ["web:ro"] }
  db: { image: "postgres:17", user: postgres }
volumes:
  db_data:
  sized: { name: Other_Name, x-shoal: { size: 50g, class: fast } }
  share: { driver_opts: { type: nfs, o: "addr=192.0.2.9,rw", device: ":/export" } }
  theirs: { external: true }
configs: { plain: { file: conf/a.conf }, inline: { content: "x=\${TOKEN}" }, there: { external: true } }
secrets: { password: { file: ./password.txt }, token: { environment: TOKEN }, other: { external: true, name: Other_Key } }
`,
  },
}

const workloads: Sample = {
  options: { profiles: ['tools'] },
  files: {
    'api/Dockerfile': 'FROM busybox AS base\nFROM base AS final\n',
    'compose.yaml': `
services:
  api:
    build: { context: api, target: final, args: [A=1, UNSET] }
    user: app
    depends_on:
      db: { condition: service_healthy }
      migrate: { condition: service_completed_successfully }
      debug: { condition: service_started, required: false }
    deploy:
      replicas: 3
      labels: { team: shop }
      update_config: { order: start-first, parallelism: 0, delay: 10s }
      resources: { limits: { cpus: "0.5", memory: 512M }, reservations: { cpus: 0.25, memory: 100mb } }
      placement: { constraints: [node.labels.zone == a, node.hostname!=old], preferences: [{ spread: node.labels.rack }] }
  migrate: { build: ./api, restart: "on-failure:3", depends_on: [db] }
  db:
    image: postgres
    healthcheck: { test: [CMD-SHELL, pg_isready] }
    mem_limit: 1g
    cpus: 2
    cap_add: [CAP_NET_ADMIN]
    cap_drop: [ALL]
    read_only: true
    user: "70:70"
    group_add: ["44"]
    working_dir: /tmp
    init: true
    tty: true
    stdin_open: true
    platform: linux/amd64
    security_opt: ["no-new-privileges:true", "apparmor=unconfined", "seccomp:unconfined", "label:disable"]
    sysctls: [net.ipv4.tcp_syncookies=0]
    stop_grace_period: 1m
  agent: { image: busybox, privileged: true, deploy: { mode: global }, profiles: [tools] }
  spread: { image: busybox, scale: 2, gpus: [{ driver: nvidia, count: 1 }] }
  one-each: { image: busybox, deploy: { replicas: 2, placement: { max_replicas_per_node: 1 } } }
  debug: { image: busybox, profiles: [debug] }
`,
  },
}

const merging: Sample = {
  files: {
    '.env': 'WHO=top\n',
    'common/base.yaml': `
services:
  root: { image: busybox, environment: { ROOT: "\${WHO}" }, cap_add: [CHOWN] }
  base: { extends: root, env_file: base.env, volumes: ["./conf:/conf:ro"], ports: ["81:81"], labels: { gone: "1" } }
`,
    'common/base.env': 'BESIDE=base\n',
    'part/.env': 'WHO=part\nONLY=part\n',
    'part/Dockerfile': 'FROM busybox\n',
    'part/compose.yaml':
      'services:\n  part: { build: ., environment: { WHO:, ONLY: "${ONLY}" }, volumes: ["kept:/kept", "./here:/here"] }\nvolumes: { kept: }\n',
    'more.yaml': 'services:\n  more: { image: busybox, environment: [X=$X] }\n',
    'more-override.yaml': 'services:\n  more: { user: "1" }\n',
    'more.env': 'X=more\n',
    'compose.yaml': `
include:
  - part/compose.yaml
  - { path: [more.yaml, more-override.yaml], env_file: more.env }
x-a: &a { image: first, environment: &env { A: a, B: a } }
x-b: &b { image: second, user: "2" }
services:
  anchors: { <<: [*a, *b], environment: { <<: *env, B: own } }
  child:
    extends: { file: common/base.yaml, service: base }
    cap_add: [CHOWN, KILL]
    ports: ["82:82"]
    labels: !reset {}
  web:
    image: nginx
    command: [one, two]
    environment: { KEPT: 1, CHANGED: 1, RESET: 1 }
    ports: ["80:80", "443:443"]
    volumes: ["./a:/same", "./b:/other"]
    cap_drop: [ALL]
    depends_on: [part]
    networks: [default]
    user: "1"
    healthcheck: { test: [CMD, one], interval: 5s }
`,
    'compose.override.yaml': `
services:
  web:
    command: three
    environment: { CHANGED: 2, RESET: !reset null, NEW: 3 }
    labels: [a=b]
    ports: !override ["8080:80"]
    volumes: [{ type: bind, source: ./c, target: /same }]
    cap_drop: !reset []
    depends_on: { child: { condition: service_started } }
    networks: { second: }
    user: !reset
    healthcheck: { test: [CMD, two] }
  anchors:
    ports: ["90:90"]
networks: { second: }
---
services:
  anchors: { ports: ["90:90", "91:91"] }
`,
  },
}

const named: Sample = {
  options: { files: ['deploy/base.yml', 'prod.yml'], envFiles: ['one.env', 'two.env'], name: 'other_name' },
  files: {
    '.env': 'A=unused\n',
    'one.env': 'A=one\nB=one\nCOMPOSE_PROFILES=x,y\n',
    'two.env': 'B=two-$A\n',
    'compose.override.yaml': 'services: { unused: { image: busybox } }',
    'deploy/base.yml': 'name: unused\nservices:\n  web: { image: busybox, environment: [A, B], profiles: [y] }\n',
    'prod.yml': 'services:\n  web: { volumes: ["./beside-the-first:/x"] }\n',
  },
}

const byVariable: Sample = {
  files: {
    '.env': 'COMPOSE_FILE=a.yml:b.yml\nCOMPOSE_PROJECT_NAME=by-variable\n',
    'a.yml': 'version: "3.8"\nservices: { a: { image: busybox } }',
    'b.yml': 'services: { b: { image: busybox } }',
  },
}

/** By what each is about. */
export const samples: Readonly<Record<string, Sample>> = {
  variables,
  commands,
  ports,
  storage,
  workloads,
  merging,
  named,
  byVariable,
}

/** Projects that Docker Compose refuses, each with what Shoal says. */
export const invalidSamples: readonly (readonly [Files, string])[] = [
  [
    'services:\n  web:\n    image: a\n    volume: [x]',
    'compose.yaml:4: services.web.volume: is not a key of the Compose Specification',
  ],
  [
    'services:\n  web:\n    image: ${TAG:?say which}',
    'compose.yaml:3: services.web.image: the variable TAG needs a value, from the shell or from .env: say which',
  ],
  [
    'services:\n  web:\n    image: a${',
    'compose.yaml:3: services.web.image: "${" begins no variable: write ${NAME}, or $$ for a dollar sign',
  ],
  ['services:\n  web:\n    image: a\n    image: b', 'compose.yaml:4: "image" is already on line 3'],
  ['services:\n  web:\n    user: a', 'compose.yaml:2: services.web: needs an image or a build'],
  [
    'services:\n  web:\n    image: a\n    ports:\n      - 80:http',
    'compose.yaml:5: "80:http" is not a port: write [[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]',
  ],
  [
    'services:\n  web:\n    image: a\n    volumes:\n      - data:/data',
    'compose.yaml:5: services.web.volumes.source: "data" is not among the volumes at the top of the file',
  ],
  [
    'services:\n  web:\n    image: a\n    networks: [back]',
    'compose.yaml:4: services.web.networks.back: "back" is not among the networks at the top of the file',
  ],
  [
    'services:\n  web:\n    image: a\n    env_file: gone.env',
    'compose.yaml:4: services.web.env_file: there is no file gone.env',
  ],
  [
    'services:\n  web:\n    image: a\n    command: echo "a',
    'compose.yaml:4: services.web.command: has a quote that is not closed, or a parenthesis outside quotes',
  ],
  [
    'services:\n  web:\n    image: a\n    mem_limit: much',
    'compose.yaml:4: services.web.mem_limit: must be a size, such as 512m or 2g, not "much"',
  ],
  [
    'services:\n  web:\n    image: a\n    ports: ["80:80"\n    user: a\n    tty: true\n',
    'compose.yaml:5: is not valid YAML: deficient indentation',
  ],
  [
    'services:\n  a: { image: a, depends_on: [b] }\n  b: { image: a, depends_on: [a] }',
    'compose.yaml:2: services.a.depends_on: services wait for each other: a, b, a',
  ],
  [
    'services:\n  a: { image: a, depends_on: [b] }\n  b: { image: a, profiles: [x] }',
    'compose.yaml:2: services.a.depends_on.b: "b" is in no active profile; add one of its profiles with --profile',
  ],
  [
    'services:\n  a: { extends: a }',
    'compose.yaml:2: services.a.extends: services extend each other without end: a of compose.yaml, a of compose.yaml',
  ],
  ['include: [compose.yaml]', 'compose.yaml:1: include: the files include each other'],
  [
    { 'compose.yaml': 'services: { a: { image: a } }', '.env': 'A=1\nB="hush\n' },
    '.env:2: the quote " is never closed',
  ],
]
