# SPDX-License-Identifier: Apache-2.0
# Bash completion for boato. The commands and options come from the program's own help.
_boato() {
  local current=${COMP_WORDS[COMP_CWORD]} program=${COMP_WORDS[0]} path=() word help actions
  help=$("$program" --help 2>/dev/null)
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}" ""; do
    actions=$(sed -n '/^Subcommands:/,/^$/s/^  \([a-z][a-z-]*\).*/\1/p' <<<"$help")
    if [[ -n $word ]] && grep -qxF -- "$word" <<<"$actions"; then
      path+=("$word")
      help=$("$program" "${path[@]}" --help 2>/dev/null)
    fi
  done
  if [[ $current == -* ]]; then
    actions="$(sed -n '/^Options:/,/^$/p' <<<"$help" | grep -oE '^  (-[A-Za-z],)?--[a-z-]+' | grep -oE -- '--[a-z-]+') --json --config --set"
  fi
  mapfile -t COMPREPLY < <(compgen -W "$actions" -- "$current" | sort -u)
}
complete -o default -F _boato boato
