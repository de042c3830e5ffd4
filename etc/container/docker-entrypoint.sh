#!/bin/sh
# Derived images call RabbitMQ's entry point by this name. In this image, the setup is done by rabbitmq-server.
case ${1:-} in -*) set -- rabbitmq-server "$@" ;; esac
exec "$@"
