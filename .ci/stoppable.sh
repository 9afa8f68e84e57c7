# shellcheck shell=bash
# A shell that is stopped by a signal leaves its children running. These functions stop them too.

# run_stoppably COMMAND...: returns the command's status. SIGHUP, SIGINT and SIGTERM end it, its descendants and this shell.
run_stoppably() {
  trap 'stop_command 129' HUP
  trap 'stop_command 130' INT
  trap 'stop_command 143' TERM
  # Bash would postpone the traps until a command in the foreground had ended.
  "$@" &
  wait $!
}

# stop_command STATUS
stop_command() {
  local processes
  mapfile -t processes < <(process_tree "$!")
  kill -- "${processes[@]}" 2>/dev/null || true # Some may have ended meanwhile.
  exit "$1"
}

# process_tree PID: prints the process and its descendants. Of another session, such as the test runner's, it prints only the
# leader's process group, as a negative number. The processes further down may still have to clean up.
process_tree() {
  local child session
  echo "$1"
  while read -r child session; do
    if [ "$child" = "$session" ]; then echo "-$child"; else process_tree "$child"; fi
  done < <(ps --ppid "$1" -o pid= -o sid=)
}
