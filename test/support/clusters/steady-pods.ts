// What tests of changing daemons run meanwhile.
/** A Pod on each Node that does nothing: whoever changes daemons looks whether its container stays. */
export const steadyPods = `
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: steady }
spec:
  selector: { matchLabels: { app: steady } }
  template:
    metadata: { labels: { app: steady } }
    spec:
      containers:
      - { name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, "1000000"] }
`
