#!/usr/bin/env bash
# Installs Patroni and PostgreSQL from Debian, and prints the value for CONSULPETS_TEST_PATRONI.
set -euo pipefail

. "$(dirname "${BASH_SOURCE[0]}")/lib/all.sh"

install_packages python3-consul patroni postgresql >&2
echo "/usr/bin/patroni:$(find /usr/lib/postgresql -name postgres -type f | sort --version-sort | tail -n 1)"
