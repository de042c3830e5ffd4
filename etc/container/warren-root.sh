# Everything that the scripts of the image do as root. They source this file, and switch to the node's user (WARREN_RUN_AS)
# before they do anything else with its files.
#
# The node's user controls the volumes, so it may have planted links there, and it may swap files while this code runs. Root
# therefore never passes a path inside a volume to a command. It enters the path one component at a time, follows only symlinks
# that root owns, and then works on names in the current directory.

SYMLINKS_MAX=40        # in one path, as in Linux
COOKIE_BYTES_MAX=8192  # more than Warren accepts, so that it reports a file that is too long
SYSTEM_PATH=/usr/bin:/bin

# Succeeds if this process is root, and the node runs as another user.
must_drop_root() {
  [ -n "${WARREN_RUN_AS:-}" ] && [ "$(id -u)" = 0 ] && [ "$(id -u "$WARREN_RUN_AS")" != 0 ]
}

# Exits with advice if root is not allowed to switch users.
require_capabilities() {
  setpriv --reuid "$WARREN_RUN_AS" true || {
    echo "cannot drop root privileges: add the SETUID, SETGID and CHOWN capabilities, or run the container with --user 999:999" >&2
    exit 1
  }
}

# restart_as_node_user ARGUMENT...: replaces this process with the same script, run by the node's user.
restart_as_node_user() {
  exec setpriv --reuid "$WARREN_RUN_AS" --regid "$WARREN_RUN_AS" --init-groups sh "$0" "$@"
}

# trusted_target NAME: prints the target of a symlink in the current directory, and fails unless root created it.
trusted_target() {
  before=$(stat --format '%u %h %i %z' "./$1") || return 1
  if [ "${before#0 1 }" = "$before" ]; then
    echo "warning: not following the symlink ${PWD%/}/$1 as root, because root did not create it" >&2
    return 1
  fi
  # Swapping the link, even briefly, updates its change time. The pause outlasts one tick of the clock behind that time.
  sleep 0.02
  readlink "./$1" && [ "$(stat --format '%u %h %i %z' "./$1")" = "$before" ]
}

# enter_child NAME: enters a subdirectory, and fails if NAME has been swapped for a symlink.
enter_child() {
  case $1 in
    '' | .) return 0 ;;
    ..) expected=$(dirname "$PWD") ;;
    *) expected=${PWD%/}/$1 ;;
  esac
  cd -P "./$1" 2>/dev/null && [ "$PWD" = "$expected" ]
}

# enter_parent PATH [create]: enters the directory that contains PATH, and sets $name to the last component, which is not a
# symlink. With `create`, missing parent directories are created. Call it in a subshell.
enter_parent() {
  PATH=$SYSTEM_PATH
  remaining=$1
  symlinks=0
  cd -P . 2>/dev/null || true
  while :; do
    case $remaining in /*) cd / ;; esac
    name=${remaining%%/*}
    remaining=${remaining#"$name"}
    while [ "${remaining#/}" != "$remaining" ]; do remaining=${remaining#/}; done
    if [ -L "./$name" ]; then
      symlinks=$((symlinks + 1))
      [ "$symlinks" -le "$SYMLINKS_MAX" ] && target=$(trusted_target "$name") || return 1
      remaining=$target/$remaining
    elif [ -z "$remaining" ]; then
      return 0
    else
      [ "${2:-}" != create ] || mkdir -m 755 "./$name" 2>/dev/null || true
      enter_child "$name" || return 1
    fi
  done
}

# take_over_tree PATH: creates a directory if it is missing, and gives it to the node's user with its contents. These keep
# their owner:
#   - RabbitMQ's data, so that a rollback remains possible;
#   - a read-only mount: Warren reports it if it needs to write there;
#   - a file with several hard links, because another of its names may be outside the directory;
#   - a cookie that is a symlink, so that root can follow it at the next start, too.
# Unlike -exec, -execdir does not resolve the path to a file again.
take_over_tree() (
  enter_parent "$1" create || return 0
  mkdir -m 700 "./$name" 2>/dev/null || true
  enter_child "$name" || return 0
  find . -type d -exec test -d {}/msg_stores \; -prune -o \
    ! -user "$WARREN_RUN_AS" \( -type d -o -links 1 \) ! \( -type l -name .erlang.cookie \) \
    -execdir chown --no-dereference "$WARREN_RUN_AS" {} + 2>/dev/null || true
)

# take_over_directory PATH: gives an existing directory to the node's user, without its contents.
take_over_directory() (
  enter_parent "$1" && enter_child "$name" || return 0
  chown "$WARREN_RUN_AS" . 2>/dev/null || true
)

# read_trusted_file PATH: prints a regular file, unless the node's user may have linked it there. A file that the operator has
# mounted may have other hard links on the host.
read_trusted_file() (
  enter_parent "$1" && [ -f "./$name" ] || return 1
  [ "$(stat --format %h "./$name")" -le 1 ] || mountpoint --quiet --nofollow "./$name" || return 1
  dd if="./$name" iflag=nofollow,nonblock bs="$COOKIE_BYTES_MAX" count=1 status=none
)

# Gives the node's directories to its user. If that user still cannot read the cookie file, as with a read-only mount that
# belongs to root, exports the contents as WARREN_MOUNTED_COOKIE.
prepare_for_node_user() {
  require_capabilities
  # The data directory comes first: the operator's symlink to it may be in $HOME, where it changes its owner.
  for directory in "${RABBITMQ_MNESIA_DIR:-$RABBITMQ_MNESIA_BASE}" "$WARREN_RUN_DIR" /var/log/rabbitmq "$HOME"; do
    take_over_tree "$directory"
  done
  take_over_directory /var/backups/warren
  if ! setpriv --reuid "$WARREN_RUN_AS" --regid "$WARREN_RUN_AS" --init-groups test -r "$HOME/.erlang.cookie"; then
    WARREN_MOUNTED_COOKIE=$(read_trusted_file "$HOME/.erlang.cookie") || return 0
    export WARREN_MOUNTED_COOKIE
  fi
}
