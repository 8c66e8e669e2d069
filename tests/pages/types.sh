#!/bin/sh
# Checks the types of the pages and of the scripts that try them. Needs tsc (npm: typescript) and mypy.
set -eu
cd "$(dirname "$0")/../.."
pages=node/src/http/pages
room=$(mktemp -d)
trap 'rm -rf "$room"' EXIT

for page in shop signpost; do
    # Blanks the lines around the script, so that errors have the line numbers of the page.
    sed -e '1,/^<script/s/.*//' -e '/^<\/script/,$s/.*//' "$pages/$page.html" > "$room/$page.mjs"
done
tsc --noEmit --strict --allowJs --noUnusedLocals --skipLibCheck --target es2022 --module es2022 "$pages"/console/*.[jt]s "$pages"/line.js "$room"/*.mjs
mypy --strict --cache-dir "$room" tests/pages
