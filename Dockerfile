# A Warren image with the same user, paths, environment variables and commands as rabbitmq:3-management.
#
#   docker build -t warren:0.6.0 .
ARG BASE=debian:13-slim

FROM $BASE AS build
WORKDIR /src
# Install the build dependencies first, so that this layer stays cached when the sources change.
COPY tools/install tools/lib.sh tools/
RUN tools/install dpkg-dev
COPY . .
RUN tools/package

FROM $BASE
COPY --from=build /src/build/package/*.deb /tmp/warren.deb
# Shovels and federation links need the CA certificates to verify other brokers. Entry points of derived images call gosu.
RUN groupadd --system --non-unique --gid 999 rabbitmq \
 && useradd --system --non-unique --uid 999 --gid 999 --home-dir /var/lib/rabbitmq rabbitmq \
 && apt-get update && apt-get install -y --no-install-recommends /tmp/warren.deb ca-certificates gosu \
 && rm -r /tmp/warren.deb /var/lib/apt/lists/* \
 && install -d -o rabbitmq -g rabbitmq /etc/rabbitmq /etc/rabbitmq/conf.d \
 && install -d -o rabbitmq -g rabbitmq -m 1777 /var/lib/rabbitmq /var/log/rabbitmq \
 && install -d -o rabbitmq -g rabbitmq -m 0770 /var/backups/warren \
 && echo 'loopback_users.guest = false' >/etc/rabbitmq/conf.d/10-defaults.conf \
 && touch /etc/rabbitmq/rabbitmq.conf \
 && install -d /opt/rabbitmq/plugins /opt/rabbitmq/sbin \
 && ln -s /opt/rabbitmq/plugins /plugins \
 && ln -s /usr/bin/rabbitmq* /usr/local/bin/rabbitmq-server /opt/rabbitmq/sbin/ \
 && ln -s /usr/bin/rabbitmqadmin /usr/local/bin/ \
 && ln -s /usr/local/bin/docker-entrypoint.sh /
COPY etc/container/ /usr/local/bin/
# COPY preserves the file modes of the checkout, which depend on its umask.
RUN chmod 755 /usr/local/bin/*

# /dev/shm remains writable when the root file system is read-only.
ENV HOME=/var/lib/rabbitmq WARREN_RUN_DIR=/dev/shm/warren RABBITMQ_NODENAME=rabbit \
    RABBITMQ_CONFIG_FILE=/etc/rabbitmq/rabbitmq.conf RABBITMQ_MNESIA_BASE=/var/lib/rabbitmq/mnesia \
    WARREN_PLATFORM=container
# The container starts as root so that rabbitmq-server can take ownership of mounted directories. The node then runs as this user.
ENV WARREN_RUN_AS=rabbitmq
# These variables are only for derived Dockerfiles. Warren ignores them.
ENV RABBITMQ_HOME=/opt/rabbitmq RABBITMQ_DATA_DIR=/var/lib/rabbitmq RABBITMQ_VERSION=3.13.7
VOLUME /var/lib/rabbitmq /var/backups/warren
EXPOSE 5671 5672 15671 15672 15691 15692 25672
HEALTHCHECK --interval=2s --timeout=5s --start-period=30s CMD ["warren-healthy"]
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["rabbitmq-server"]
