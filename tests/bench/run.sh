#!/bin/sh
# Measures this build, a previous one and Debian's RabbitMQ in turns, and prints a markdown table; see --help.
# Loads the machine for half an hour.
exec python3 "$(dirname "$0")/figures/compare.py" "$@"
