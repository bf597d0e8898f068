#!/bin/sh
# Installs pinned packages into a virtualenv, which it creates if necessary. The Makefile calls it.
#
#   PYTHON=python3 VENV=.venv COMMAND="make demo" sh requirements/install.sh [--optional] [FILE]
#
# If something is missing, it prints one line with what to type, and leaves no new virtualenv behind.
# With --optional, a file whose packages have no wheels for this Python is left out instead.
set -eu

OLDEST=3.11
NEWEST=3.15 # that we have tested
TESTED="3.15 3.14 3.13 3.12 3.11"
NO_SOLUTION=1 # uv's exit status if a package has no wheel. For errors such as those of the network, it is 2
PINNED="--no-deps --require-hashes"
WHEELS_ONLY="--only-binary=:all:" # compiling takes minutes, and mostly fails for want of a compiler
python=$VENV/bin/python

is_optional=false
if [ "${1:-}" = --optional ]; then
  is_optional=true
  shift
fi
file=${1:-}

main() {
  if [ "$(uname -sm)" = "Darwin x86_64" ] && ! $is_optional; then
    allow_compiling
  fi
  if ! is_new_enough "$python"; then
    check_python
    create_virtualenv
  fi
  if [ ! -e "$VENV/bin/uv" ] || [ -n "$(find requirements/uv.txt -newer "$VENV/bin/uv")" ]; then
    install_uv
  fi
  if [ -n "$file" ]; then
    install_file
  fi
  trap - EXIT
}

fail() {
  echo "$*" >&2
  exit 1
}

allow_compiling() {
  command -v cargo >/dev/null ||
    fail "On an Intel Mac, cryptography has no wheel and needs Rust. Run: brew install rust openssl@3 && $COMMAND"
  WHEELS_ONLY=
}

is_new_enough() {
  "$1" -c "import sys; sys.exit(sys.version_info < ($(echo $OLDEST | tr . ,)))" 2>/dev/null
}

version_of() {
  "$1" -c 'import sys; print("%d.%d" % sys.version_info[:2])' 2>/dev/null
}

# Says how to try again with a tested Python of another version than $1. The command starts with $2.
suggest_other_python() {
  for version in $TESTED; do
    if [ "$version" != "$1" ] && is_new_enough "python$version"; then
      echo "Run: ${2:-}$COMMAND PYTHON=python$version"
      return
    fi
  done
  version=3.13
  [ "$1" != $version ] || version=3.12
  echo "Install Python $version (https://www.python.org/downloads/), then run: ${2:-}$COMMAND PYTHON=python$version"
}

check_python() {
  found=$(version_of "$PYTHON") ||
    fail "Winecellar needs Python $OLDEST to $NEWEST, and cannot run $PYTHON. $(suggest_other_python none)"
  is_new_enough "$PYTHON" ||
    fail "Winecellar needs Python $OLDEST to $NEWEST, and $PYTHON is $found. $(suggest_other_python "$found")"
  can_make_virtualenvs ||
    fail "$PYTHON cannot create a virtualenv. On Debian or Ubuntu, run: sudo apt install python$found-venv && $COMMAND"
}

can_make_virtualenvs() {
  "$PYTHON" -c 'import venv, ensurepip' 2>/dev/null ||
    { "$PYTHON" -c 'import venv' && "$PYTHON" -m pip --python "$(command -v "$PYTHON")" --version; } >/dev/null 2>&1
}

create_virtualenv() {
  echo "Creating the virtualenv $VENV …"
  trap 'rm -rf "$VENV"' EXIT
  is_new=true
  "$PYTHON" -m venv --clear --without-pip "$VENV"
}

# uv is several times as fast as pip. Borrowing an installed pip saves the seconds of ensurepip.
install_uv() {
  options="--disable-pip-version-check install --quiet --no-compile $PINNED --only-binary=:all: -r requirements/uv.txt"
  # shellcheck disable=SC2086
  "$PYTHON" -m pip --python "$python" $options 2>/dev/null ||
    { "$python" -m ensurepip >/dev/null && "$python" -m pip $options; }
  touch "$VENV/bin/uv"
}

install_file() {
  echo "Installing $file …"
  status=0
  # shellcheck disable=SC2086
  output=$("$VENV/bin/uv" pip install --quiet --python "$python" $PINNED $WHEELS_ONLY -r "$file" 2>&1) || status=$?
  if [ $status = 0 ]; then
    return
  fi
  package=$(echo "$output" | tr '\n' ' ' | sed -nE 's/.* ([^ ]+)==[^ ]+ +has +no +(usable +)?wheels.*/\1/p')
  if [ $status = $NO_SOLUTION ] && [ -n "$package" ]; then
    report_missing_wheel "$package"
  else
    # Only pip reads pip's configuration, which may name another package index.
    # shellcheck disable=SC2086
    "$python" -m pip --disable-pip-version-check install $PINNED $WHEELS_ONLY -r "$file" || leave_out "pip has failed"
  fi
}

report_missing_wheel() {
  found=$(version_of "$python")
  problem="$1 has no wheel for Python $found on $(uname -sm)"
  if $is_optional; then
    leave_out "$problem"
  elif ${is_new:-false}; then
    fail "$problem. $(suggest_other_python "$found")"
  else
    fail "$problem. $(suggest_other_python "$found" "rm -r $VENV && ")"
  fi
}

leave_out() {
  $is_optional || exit 1
  echo "Left out $file, since $1. The tests that need it will be skipped."
}

main
