#!/bin/sh
# install_settings.sh FILE DIRECTORY: a step of `meson install`. Unlike install_data(), it does not overwrite an existing file.
set -eu
target=${DESTDIR:-}$2/$(basename "$1")
if [ -e "$target" ]; then
  echo "Keeping existing $target"
else
  install -D -m 644 "$1" "$target"
fi
