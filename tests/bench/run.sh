#!/bin/sh
# Measures this build, a previous one and RabbitMQ 3.13.7 in turns, and prints a markdown table; see --help.
# Loads the machine for half an hour.
exec /usr/bin/python3 "$(dirname "$0")/figures/compare.py" "$@"
