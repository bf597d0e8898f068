# Runs the steps of .ci/run, and reports their failures together.
rm -rf var/ci
summary=()
repeats=()

# step NAME COMMAND…: runs the command, and notes its time and how to repeat what has failed.
step() {
  local name=$1 results=var/ci/$1 began=$SECONDS outcome=ok reason
  shift
  mkdir -p "$results"
  if ! RESULTS=$results "$@" 2>&1 | tee "$results/log"; then
    outcome=FAILED
    if [ -e "$results/repeat" ]; then
      repeats+=("$(cat "$results/repeat")")
    else
      repeats+=("$(printf '%q ' "$@")")
    fi
  elif reason=$(say_why_unchecked "$results"); then
    skip "$name" "$reason"
    return
  fi
  summary+=("$(printf '%-12s%-8s%s s' "$name" $outcome $((SECONDS - began)))")
  if [ $outcome = FAILED ]; then
    summary+=("$(list_failures "$results")")
  fi
}

# skip NAME REASON: notes that a step has checked nothing. That does not fail the run.
skip() {
  summary+=("$(printf '%-12s%s' "$1" "NOTHING CHECKED, since $2")")
}

# Prints why a step that has not failed has checked nothing. Fails if it has checked something.
say_why_unchecked() {
  if [ -e "$1/durations.tsv" ] && ! grep -q $'\tpassed\t' "$1"/*.tsv; then
    echo "all its tests were skipped"
  else
    sed -n 's/^[a-z]*: nothing checked, since //p' "$1/log" | grep .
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
