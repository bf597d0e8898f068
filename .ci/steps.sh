# Runs the steps of .ci/run, and reports their failures together.
rm -rf var/ci
summary=()
repeats=()

# step NAME COMMAND…: runs the command, and notes its time and how to repeat what has failed.
step() {
  local name=$1 results=var/ci/$1 began=$SECONDS outcome=ok
  shift
  mkdir -p "$results"
  if ! RESULTS=$results "$@" 2>&1 | tee "$results/log"; then
    outcome=FAILED
    if [ -e "$results/repeat" ]; then
      repeats+=("$(cat "$results/repeat")")
    else
      repeats+=("$(printf '%q ' "$@")")
    fi
  fi
  summary+=("$(printf '%-12s%-8s%s s' "$name" $outcome $((SECONDS - began)))")
  if [ $outcome = FAILED ]; then
    summary+=("$(list_failures "$results")")
  fi
}

# Prints the failed checks and tests of a step, or else the end of its log.
list_failures() {
  {
    grep -E '^[a-z]+ +FAILED' "$1/log" || true
    grep -hs $'\tfailed\t' "$1"/*.tsv | cut -f 3- | sort || true
  } | grep . || tail -n 5 "$1/log"
}

# Prints each step's outcome, and fails if any step has failed.
report() {
  echo
  printf '%s\n' "${summary[@]}"
  echo "All steps: $SECONDS s"
  if [ ${#repeats[@]} -gt 0 ]; then
    printf '\nTo repeat only what has failed:\n'
    printf '%s; ' "${repeats[@]}" | sed 's/ *; $//'
    echo
    return 1
  fi
}
