#!/bin/sh
# Measures this build, a previous one and RabbitMQ 3.13.7 and 4.2.5 in alternating runs, and prints a markdown table; see --help.
# Loads the machine for half an hour.
PYTHONPATH=$(realpath "$(dirname "$0")/../..") exec /usr/bin/python3 -m tests.bench.figures.compare "$@"
