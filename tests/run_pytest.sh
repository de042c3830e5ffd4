#!/bin/bash
# tests/run_pytest.sh ARGUMENT...: runs pytest with the first Python that has its plugins. Debian's own need not be the first on the PATH.
# Without one it exits with 77, which Meson reports as a skip.
for python in /usr/bin/python3 python3; do
  "$python" -c 'import xdist, pytest_timeout' 2>/dev/null && exec "$python" -m pytest "$@"
done
echo "these tests need pytest, pytest-xdist and pytest-timeout; on Debian, run tests/install.sh" >&2
exit 77
