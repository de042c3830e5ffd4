# Warren with the user, paths, variables and commands of the image rabbitmq:3-management.
# tools/package prepares the context: docker build -t warren:VERSION build/package/container
ARG BASE=debian:12-slim
FROM $BASE

COPY warren.deb /tmp/
RUN groupadd --system --non-unique --gid 999 rabbitmq \
 && useradd --system --non-unique --uid 999 --gid 999 --home-dir /var/lib/rabbitmq rabbitmq \
 && apt-get update && apt-get install -y --no-install-recommends /tmp/warren.deb \
 && rm -r /tmp/warren.deb /var/lib/apt/lists/* \
 && install -d -o rabbitmq -g rabbitmq /etc/rabbitmq /etc/rabbitmq/conf.d \
 && install -d -o rabbitmq -g rabbitmq -m 1777 /var/lib/rabbitmq /var/log/rabbitmq \
 && echo 'loopback_users.guest = false' >/etc/rabbitmq/conf.d/10-defaults.conf \
 && touch /etc/rabbitmq/rabbitmq.conf \
 && ln -s /usr/bin/env /usr/local/bin/docker-entrypoint.sh
COPY rabbitmq-server /usr/local/bin/

# /dev/shm stays writable with a read-only root.
ENV HOME=/var/lib/rabbitmq WARREN_RUN_DIR=/dev/shm/warren RABBITMQ_NODENAME=rabbit \
    RABBITMQ_CONFIG_FILE=/etc/rabbitmq/rabbitmq.conf RABBITMQ_MNESIA_BASE=/var/lib/rabbitmq/mnesia
USER 999:999
VOLUME /var/lib/rabbitmq
EXPOSE 5671 5672 15671 15672 15691 15692 25672
HEALTHCHECK --interval=5s --timeout=5s --start-period=30s CMD ["rabbitmq-diagnostics", "-q", "check_running"]
CMD ["rabbitmq-server"]
