#!/bin/bash
# tests/sim/run_seeds.sh SEEDS SIMULATOR [OPTION...]: runs the seeds from 1 to at least SEEDS, a part on each core.
set -euo pipefail
cores=$(nproc)
part=$((($1 + cores - 1) / cores))
seq 1 "$part" "$1" | xargs -P "$cores" -I FIRST "${@:2}" --seed FIRST --seeds "$part"
