# A peer in a container: the same daemon, with a containerd of its own for real Pods inside. docs/containers.md tells how the
# peers find each other. The base needs Debian bookworm's packages, Node 26 and npm; where no image registry is
# in reach, node/cli/container/debian-base.sh makes such a base, to be named by --build-arg BASE=...
ARG BASE=node:26-bookworm-slim
FROM ${BASE} AS packages
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates containerd runc containernetworking-plugins nftables iproute2 socat conntrack busybox-static procps \
    wireguard-tools wireguard-go restic rsync \
 && mkdir -p /opt/shoal/packages && cd /opt/shoal/packages && apt-get download busybox-static && rm -rf /var/lib/apt/lists/*
WORKDIR /opt/shoal
COPY package.json package-lock.json ./
# The base has Node: the pinned one of the packages would be a second.
RUN npm ci --omit=dev --no-audit --no-fund --loglevel=error && rm -rf node_modules/node-linux-* /root/.npm
FROM packages
COPY shoal ./
COPY docs/examples docs/examples
COPY protocol protocol
COPY sim sim
COPY node node
# The image of Pods' sandboxes and the linked program come along: a peer starts without a registry, and sooner.
RUN ln -s /opt/shoal/shoal /usr/local/bin/shoal && shoal pause-image /opt/shoal/pause.tar --packages /opt/shoal/packages && shoal link
EXPOSE 6443 7447 7447/udp 10250
ENTRYPOINT ["/opt/shoal/node/cli/container/entrypoint.sh"]
