# Bash code that runs before each command of a transcript. See README.md.
set -o pipefail
export LC_ALL=C TZ=UTC

json() { "$PROGRAMS" json "$@"; }

# A node binds its ports before it opens its files, and another process may have the default ports.
journeyd() { JOURNEY__LISTEN=127.0.0.1:0 JOURNEY__HTTP_LISTEN=127.0.0.1:0 "$PROGRAMS" journeyd "$@"; }

# quiet COMMAND: shows the output only if the command fails.
quiet() {
  local output status
  output=$("$@" 2>&1) || { status=$? && echo "$output" && return $status; }
}

# event CUSTOMER NAME [PROPERTIES [MORE_FIELDS]]: prints an event. Its id is $ID, or else the next of 1, 2, 3 and so
# on. Its time is $AT, or else now.
event() {
  local last=0 now=$EPOCHREALTIME
  [ -e .last-event ] && read -r last <.last-event
  echo $((last + 1)) >.last-event
  printf -v now '%(%FT%T)T.%.3sZ' "${now%.*}" "${now#*.}"
  printf '{"customer_id":"%s","id":"%s","name":"%s","occurred_at":"%s","properties":%s%s}\n' \
    "$1" "${ID:-$((last + 1))}" "$2" "${AT:-$now}" "${3:-"{}"}" "${4:+,$4}"
}

ingest() { quiet journeyctl ingest - "$@"; }
send() { event "$@" | ingest; }
publish() { quiet journeyctl journey publish "$@"; }

# counts JOURNEY PATH...: prints fields of the journey's counts.
counts() { journeyctl journey counts "$1" -o json | json "${@:2}"; }

# count PATTERN: prints the number of matching input lines. Unlike `grep -c`, it succeeds if there are none.
count() { grep -cE "$@" || [ $? = 1 ]; }

if [ -e functions.sh ]; then . ./functions.sh; fi
