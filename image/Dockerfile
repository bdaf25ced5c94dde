# OpenNebula's front-end, with onepod as PID 1. Builds with BuildKit and with buildah (1.28 and later):
#
#   docker buildx build -f image/Dockerfile -t opennebula .
#   buildah bud --ignorefile image/Dockerfile.dockerignore -f image/Dockerfile -t opennebula .
#
# Arguments select another distribution (BASE_IMAGE) or package repository (ONE_REPOSITORY, ONE_REPOSITORY_KEY and _FINGERPRINT).
# Three stages can be replaced by folders of the client:
#
#   --build-context onepod=FOLDER       has a compiled onepod
#   --build-context key=FOLDER          has the repository's key, as opennebula.asc
#   --build-context repository=FOLDER   is an apt repository; set ONE_REPOSITORY=file:///mnt/repository with it

# Ubuntu 24.04 as of 2026-05-09 (noble-20260509.1).
ARG BASE_IMAGE=docker.io/library/ubuntu:24.04@sha256:786a8b558f7be160c6c8c4a54f9a57274f3b4fb1491cf65146521ae77ff1dc54
ARG RUST_IMAGE=docker.io/library/rust:1.100.0-slim-bookworm@sha256:7c7d4eb4d05b7781187a327809466cfddf29753f6defdc3d19a0e291951b7a37
ARG ONE_VERSION=7.4.0
ARG ONE_REPOSITORY=https://downloads.opennebula.io/repo/${ONE_VERSION}/Ubuntu/24.04
ARG ONE_REPOSITORY_KEY=https://downloads.opennebula.io/repo/repo2.key
# The only accepted key in that file; empty accepts all.
ARG ONE_REPOSITORY_FINGERPRINT=0B2D385C7C9304B11A0367B905A05927906DC27C

# Debian 12 has an older C library than the base image, so the binary runs on both.
FROM ${RUST_IMAGE} AS onepod
# Adds the list of crates to the binary, for scanners.
RUN cargo install --locked cargo-auditable@0.7.8
WORKDIR /src
COPY .cargo .cargo
COPY Cargo.toml Cargo.lock ./
COPY crates crates
COPY tests tests
# Without rust-toolchain.toml, cargo takes the image's Rust and fetches no development components.
RUN --mount=type=cache,target=/usr/local/cargo/registry --mount=type=cache,target=/src/target \
    cargo auditable build --locked --profile image --package onepod \
 && cp target/image/onepod /onepod

FROM scratch AS key
ARG ONE_REPOSITORY_KEY
# COPY cannot download files.
# hadolint ignore=DL3020
ADD --chmod=0644 ${ONE_REPOSITORY_KEY} /opennebula.asc

# Empty, unless a build context replaces it.
FROM scratch AS repository

FROM ${BASE_IMAGE}
ARG ONE_VERSION
ARG ONE_REPOSITORY
ARG ONE_REPOSITORY_FINGERPRINT
# A digest of the repository's index. When it changes, the packages are not taken from the build cache.
ARG ONE_REPOSITORY_DIGEST
# The latest time stamp of files, in seconds since 1970.
ARG SOURCE_DATE_EPOCH=1751328000
# The optional secret "apt" is an apt.conf, for networks with a proxy; "ca" is the certificate authority of a private mirror;
# "auth" has logins for repositories.
RUN --mount=type=bind,from=key,target=/mnt/key --mount=type=bind,source=image/install.sh,target=/mnt/install.sh \
    --mount=type=bind,source=image/packages,target=/mnt/packages --mount=type=secret,id=apt --mount=type=secret,id=ca \
    --mount=type=bind,source=image/check.sh,target=/mnt/check.sh --mount=type=secret,id=auth \
    --mount=type=bind,from=repository,target=/mnt/repository \
    bash /mnt/install.sh && bash /mnt/check.sh
# Saves a part of the start of each driver, server and command. An empty RUBYLIB disables the cache.
ENV RUBYLIB=/usr/share/onepod/ruby
RUN --mount=type=bind,source=image/compile_bytecode.rb,target=/mnt/compile_bytecode.rb \
    --mount=type=bind,source=image/ruby/bytecode.rb,target=/mnt/bytecode.rb \
    --mount=type=bind,source=image/ruby/ruby_defaults.rb,target=/mnt/ruby_defaults.rb \
    install -D -m 0644 /mnt/ruby_defaults.rb /usr/local/lib/site_ruby/rubygems/defaults/ruby.rb && \
    install -D -m 0644 /mnt/bytecode.rb "${RUBYLIB}/rubygems.rb" && \
    LC_ALL=C.UTF-8 HOME=/var/lib/one ruby /mnt/compile_bytecode.rb
COPY --chmod=0755 --from=onepod /onepod /usr/local/bin/onepod
COPY --chmod=0644 image/services.toml image/check_*.rb image/drivers/* image/fireedge/* image/oneflow/* image/oneform/* \
    image/onegate/* image/scheduler/* /usr/share/onepod/
COPY --chmod=0755 image/hooks/* /usr/share/onepod/hooks/
# Under the name ssh, onepod keeps commands away from the hosts of other installations.
RUN ln -s /var/lib/one/remotes/hooks/ft/host_error.rb /usr/share/onepod/hooks/ && ln -s fence_host.rb /usr/share/onepod/hooks/fence_host.sh && \
    ln -sf onepod /usr/local/bin/ssh
# Fails if a program of an installed service is missing, or a key of a configuration file that onepod depends on.
RUN ["/usr/local/bin/onepod", "check", "--image"]

LABEL org.opencontainers.image.title="OpenNebula front-end" \
      org.opencontainers.image.description="oned, FireEdge, OneFlow and OneGate, supervised by onepod" \
      org.opencontainers.image.version="${ONE_VERSION}" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.source="https://github.com/pablodelarco/opennebula-kubernetes" \
      org.opencontainers.image.vendor="opennebula-kubernetes"

USER 9869:9869
# Fails if a guard against tenants' input does not attach to this release of OpenNebula. As root, FireEdge would leave caches.
RUN ["/usr/bin/ruby", "/usr/share/onepod/check_guards.rb"]
WORKDIR /var/lib/one
ENV HOME=/var/lib/one
# For `kubectl exec`: without them, OpenNebula's commands reject templates that are not ASCII, and call a missing vi.
ENV LANG=C.UTF-8 EDITOR=nano
# Ruby refuses a /tmp without the sticky bit, such as an emptyDir. onepod creates this directory.
ENV TMP=/tmp/oneadmin
# For onepod alone, the services do not get it: glibc returns large blocks to the system, and does not learn to keep them.
ENV MALLOC_MMAP_THRESHOLD_=131072
# FireEdge, oned (XML-RPC, and gRPC since 7.2), OneFlow, OneGate, monitord, sshd, health
EXPOSE 2616 2633 2634 2474 5030 4124 4124/udp 2222 8080
STOPSIGNAL SIGTERM
# "ready" alone is true as soon as the API answers, which is before Sunstone does.
HEALTHCHECK --interval=10s --timeout=5s --start-period=120s --retries=3 CMD ["/usr/local/bin/onepod", "probe", "ready", "startup"]
ENTRYPOINT ["/usr/local/bin/onepod"]
CMD ["run"]
