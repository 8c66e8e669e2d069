# shellcheck shell=bash
# Runs the parts of `long` or `measure`, and keeps their results.
#
# A part is a function `part_NAME` below a heading "## NAME (GROUP, 5 min): what it shows". It runs in a subshell. The minutes are estimated for
# two cores, without builds. Ordinary parts run in LANES at once, each with its own ports. Without arguments, the first group runs.
#
#   (GROUP, 5 min, aside)   It only computes, and installs no Debian package. It runs at the lowest priority beside the ordinary parts.
#   (GROUP, 5 min, quiet)   It judges times, or needs all builds done. It runs alone, after all others.
#   prepare_NAME()          Optional: the part's builds. They run ahead of it, beside the ordinary parts. The part must not rely on that.
#   depends_on PATH...      Optional, on a line of its own in the part: git's pathspecs of all that can change its result. Without it, that is
#                           every file but the manual, *.md. So a part that runs the commands of a page needs `depends_on .`.
self=$(realpath "$0")
# shellcheck source=.ci/needs.sh
source "$(dirname "$self")/needs.sh"

# Below the ports that the Rust tests draw.
readonly FIRST_PORT=${HOLDFAST_TEST_PORT:-17000} LANE_PORTS=200

depends_on() { :; }

# list GROUP...: prints name, minutes, kind and text of their parts, in the order of the script.
list() {
    local IFS='|'
    sed -En "s/^## ([^ ]+) \(($*), ([0-9]+) min(, (aside|quiet))?\): /\1|\3|\5|/p" "$self"
}

names_in() {
    list "$@" | cut -d '|' -f 1
}

kind_of() {
    list "${PART_GROUPS[@]}" | awk -F '|' -v name="$1" '$1 == name { print $3 }'
}

is_group() {
    [[ " ${PART_GROUPS[*]} " = *" $1 "* ]]
}

# A part without a heading would never run, and one with a group's name could not run alone.
ensure_headings() {
    local wrong group
    wrong=$(
        comm -3 <(compgen -A function part_ | sed 's/^part_//' | sort) <(names_in "${PART_GROUPS[@]}" | sort)
        for group in "${PART_GROUPS[@]}"; do declare -F "part_$group" || true; done
    )
    [ -n "$wrong" ] || return 0
    printf 'error: a part needs a function, one heading "## NAME (GROUP, N min): text", and a name that no group has:\n%s\n' "$wrong" >&2
    exit 2
}

# files_of NAME: prints git's hashes of the files that the part depends on. The scripts of this folder are always among them.
files_of() {
    local paths
    mapfile -t paths < <(declare -f "part_$1" | sed -n 's/^ *depends_on \([^;]*\);\?$/\1/p' | xargs -r printf '%s\n')
    [ ${#paths[@]} != 0 ] || paths=(. ':!*.md')
    git ls-files --stage -- .ci "${paths[@]}"
}

# Prints the folder of the part's result. Prints nothing unless the result would be that of the commit: no file differs from it, and no
# variable hands in a program or changes a part.
result_folder() {
    has_results || return 0
    echo "$kept/results/$1-$(files_of "$1" | git hash-object --stdin)"
}

has_results() {
    [ -n "${KEEPS_RESULTS-yes}" ] && [ -z "$(git status --porcelain 2>&1)" ] && ! compgen -e LONG_ | grep -qvx LONG_RELEASES
}

# A part that neither failed nor skipped anything has a folder, with its lists of undecided bounds and missed aims.
result_in() {
    if [ -s "$1/undecided" ]; then echo undecided; elif [ -d "$1" ]; then echo passed; else echo open; fi
}

# minutes_of GROUP: only ordinary parts overlap. One that runs aside is counted in full, because the lanes may leave it no core.
minutes_of() {
    list "$1" | awk -F '|' -v lanes="$LANES" '{ sum += $3 ? $2 : $2 / lanes } END { printf "%d\n", sum + 0.99 }'
}

print_parts() {
    local group name minutes kind text folder
    for group in "${PART_GROUPS[@]}"; do
        echo "$group: about $(minutes_of "$group") minutes after the builds"
        list "$group" | while IFS='|' read -r name minutes kind text; do
            folder=''
            ! compgen -G "$kept/results/$name-*" >/dev/null || folder=$(result_folder "$name")
            printf '  %-19s%3d min  %-7s%-11s%s\n' "$name" "$minutes" "$kind" "$(result_in "$folder")" "$text"
        done
    done
}

# in_subshell FUNCTION: runs it with a `scratch` of its own.
in_subshell() {
    local scratch code
    scratch=$(mktemp -d -p "$shared")
    (
        set -e
        "$1"
    )
    code=$?
    rm -rf "$scratch"
    return $code
}

# run_part NAME: runs it, with its lists in a folder of its own.
run_part() {
    local part=$1 lists=$shared/lists/$1 result=${results[$1]}
    local -x HOLDFAST_SKIPS=$lists/skips HOLDFAST_MISSES=$lists/misses
    local failures=$lists/failures undecided=$lists/undecided began=$SECONDS code
    printf '\n======== %s\n' "$part"
    mkdir "$lists"
    [ -z "$result" ] || rm -rf "$result"
    # Not `(…) || …`: there a failed step would not end the part.
    set +e
    in_subshell "part_$part"
    code=$?
    set -e
    [ $code = 0 ] || echo "$part: a step ended with exit code $code" >>"$failures"
    printf '%s: %d:%02d\n' "$part" $(((SECONDS - began) / 60)) $(((SECONDS - began) % 60)) >"$lists/times"
    if [ -n "$result" ] && [ "$result" = "$(result_folder "$part")" ] && [ ! -s "$failures" ] && [ ! -s "$HOLDFAST_SKIPS" ]; then
        mkdir -p "$kept/results"
        cp -r "$lists" "$result"
    fi
}

# The part itself reports a build that fails.
prepare() {
    ! declare -F "prepare_$1" >/dev/null || in_subshell "prepare_$1" || true
}

# run_logged NAME: runs it with its output in a file, and prints how it ended.
run_logged() {
    local log=$kept/logs/$1.log lists=$shared/lists/$1
    run_part "$1" >"$log" 2>&1
    if [ -s "$lists/failures" ]; then
        printf '%s FAILED. The end of %s:\n%s\n' "$(<"$lists/times")" "$log" "$(tail -n 30 "$log" | sed 's/^/    /')"
    else
        cat "$lists/times"
    fi
}

# run_lane NUMBER: runs each ordinary part that no other lane has taken.
run_lane() {
    local name
    export HOLDFAST_TEST_PORT=$((FIRST_PORT + LANE_PORTS * $1))
    for name in "${ordinary[@]}"; do
        if mkdir "$shared/taken-$name" 2>/dev/null; then run_logged "$name"; fi
    done
}

run_aside() {
    local name
    renice -n 19 -p $BASHPID >/dev/null
    for name in "${ordinary[@]}"; do prepare "$name"; done >"$kept/logs/builds.log" 2>&1
    for name in "${aside[@]}"; do run_logged "$name"; done
    for name in "${quiet[@]}"; do prepare "$name"; done >>"$kept/logs/builds.log" 2>&1
}

# run_together: real nodes wait most of the time, so several parts run at once, and all that only computes runs beside them.
run_together() {
    local name lane job
    if [ "$LANES" = 1 ] || [ ${#ordinary[@]} = 0 ] || [ $((${#ordinary[@]} + ${#aside[@]} + ${#quiet[@]})) = 1 ]; then
        for name in "${ordinary[@]}" "${aside[@]}"; do run_part "$name"; done
        return
    fi
    mkdir -p "$kept/logs"
    echo "The output of each part is in $kept/logs"
    # Each in a process group of its own, so that it can be ended with all its children.
    set -m
    run_aside </dev/null &
    process_groups=("-$!")
    for ((lane = 0; lane < LANES; lane++)); do
        run_lane $lane </dev/null &
        process_groups+=("-$!")
    done
    set +m
    trap 'kill -- "${process_groups[@]}" 2>/dev/null; rm -rf "$shared"' EXIT
    for job in "${process_groups[@]#-}"; do
        wait "$job" || echo "a lane ended with exit code $?" >>"$failures"
    done
    trap 'rm -rf "$shared"' EXIT
}

# run_parts [--list | GROUP or PART...]
run_parts() {
    local chosen=() ordinary=() aside=() quiet=() word name file
    local -A results=()
    ensure_headings
    has_results || [ -z "${KEEPS_RESULTS-yes}" ] ||
        echo "No result is kept or used: files differ from the commit, or a variable LONG_… is set." >&2
    if [ "${1:-}" = --list ]; then
        print_parts
        [ -z "${MOST_MINUTES:-}" ] || [ "$(minutes_of "${PART_GROUPS[0]}")" -le "$MOST_MINUTES" ] ||
            { echo "error: the group ${PART_GROUPS[0]} exceeds $MOST_MINUTES minutes. Move a part to another group." >&2 && exit 2; }
        return
    fi
    [ $# != 0 ] || set -- "${PART_GROUPS[0]}"
    for word in "$@"; do
        if is_group "$word"; then
            mapfile -t -O ${#chosen[@]} chosen < <(names_in "$word")
        elif declare -F "part_$word" >/dev/null; then
            chosen+=("$word")
        else
            echo "error: there is no part or group $word. See $0 --list" >&2 && exit 2
        fi
    done

    mkdir "$shared/lists"
    for name in "${chosen[@]}"; do
        [ -z "${results[$name]+known}" ] || continue
        # Before any part runs, because the programs are built only once.
        results[$name]=$(result_folder "$name")
        if [[ " $* " != *" $name "* && -d ${results[$name]} ]]; then
            echo "$name: $(result_in "${results[$name]}") in an earlier run"
            cp -r "${results[$name]}" "$shared/lists/$name"
        else
            case $(kind_of "$name") in
            aside) aside+=("$name") ;;
            quiet) quiet+=("$name") ;;
            *) ordinary+=("$name") ;;
            esac
        fi
    done
    run_together
    for name in "${quiet[@]}"; do run_part "$name"; done

    for file in "$shared"/lists/*/*; do
        cat "$file" >>"$shared/${file##*/}"
    done
    print_list "Minutes:" "$shared/times"
    printf '\nThis run took %d minutes.\n' $((SECONDS / 60))
    conclude "These hold: $*."
}
