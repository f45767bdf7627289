# Equal peers on one machine's Docker, as many as you like: docker-compose up -d --scale peer=5
# They find each other through the volume `meeting`, and none of them is special. docs/containers.md explains it.
services:
  peer:
    image: ${SHOAL_IMAGE:-shoal}
    build:
      context: .
      args:
        BASE: ${SHOAL_BASE:-node:26-bookworm-slim}
    # What a peer does that a container may not by itself: mounts and namespaces of Pods; bridges, tunnels and nftables.
    cap_add: [SYS_ADMIN, NET_ADMIN]
    security_opt: ["apparmor:unconfined", "seccomp:unconfined"]
    # For wireguard-go, where the kernel has no WireGuard.
    devices: ["/dev/net/tun:/dev/net/tun"]
    restart: unless-stopped
    stop_grace_period: 20s
    scale: 3
    tmpfs: [/run, /tmp]
    volumes:
      - meeting:/meeting
      - data:/data
    ports:
      # The Kubernetes API. Each peer takes one port of the range, and any of them will do.
      - "127.0.0.1:${SHOAL_API_PORTS:-6443-6542}:6443"
volumes:
  # The invitation and the peers' addresses: a few kilobytes. Whoever can read it can join.
  meeting:
  # A folder for each peer: its identity, its copy of the state, its images and containers.
  data:
