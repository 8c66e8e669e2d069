# From the top of the repository: docker build -f deploy/docker/Dockerfile -t holdfast .
ARG BUILDER=docker.io/library/rust:1.100.1-trixie
ARG BASE=docker.io/library/debian:trixie-slim

FROM ${BUILDER} AS build
# "no" builds once, for daily work, instead of twice with a sale in between.
ARG TRAINED=yes
WORKDIR /src
COPY . .
RUN case "$TRAINED" in \
    yes) rustup component add llvm-tools && bash deploy/package/compile.sh && strip --strip-debug -o /holdfast target/trained/holdfast ;; \
    no) cargo build --locked --release -p holdfast-node && strip --strip-debug -o /holdfast target/release/holdfast ;; \
    *) echo "TRAINED must be yes or no" >&2 && exit 2 ;; \
    esac

FROM ${BASE}
COPY --from=build /holdfast /usr/local/bin/holdfast
# For webhooks to https.
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/ca-certificates.crt
RUN install -d -m 700 -o 10001 -g 10001 /var/lib/holdfast
USER 10001:10001
# Published ports do not reach a container's loopback. Only `dev` reads this, and then requires keys.
ENV HOLDFAST_DEV_BIND_HOST=0.0.0.0
# api, admin, peer
EXPOSE 7110 7111 7112
ENTRYPOINT ["holdfast"]
CMD ["--help"]
