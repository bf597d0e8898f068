#!/bin/bash
# Writes a minimal Debian as a tar file: base.sh FILE. Uses the mirror and the release of this machine's apt.
set -euo pipefail
file=$(realpath "$1")
read -r mirror suite < <(apt-get indextargets --format '$(SITE) $(RELEASE)' 'Created-By: Packages' 'Component: main' | head -n 1)
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
debootstrap --variant=minbase "$suite" "$folder/root" "$mirror" >&2
tar --create --file "$file.$$" --directory "$folder/root" --exclude './var/cache/apt/archives/*.deb' .
mv "$file.$$" "$file"
