#!/bin/sh
# install_settings.sh FILE FOLDER: a step of `meson install`. Unlike install_data(), it keeps a file that is there already.
set -eu
target=${DESTDIR:-}$2/$(basename "$1")
if [ -e "$target" ]; then
  echo "Keeping $target"
else
  install -D -m 644 "$1" "$target"
fi
