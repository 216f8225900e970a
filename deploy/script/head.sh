#!/usr/bin/env bash
# Deploys the files beside it: see README.txt. The values follow from answers.yaml.
[[ $(head -n 1 "${BASH_SOURCE[0]:-/dev/null}" 2>&-) != *$'\r' ]] || # This line works with them, too.
    { echo "regent: $0 has the line ends of Windows: unpack the package again" >&2; exit 2; } #
