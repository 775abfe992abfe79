# SPDX-License-Identifier: Apache-2.0
# Bash completion for boato. The program lists the candidates, and the local node knows the names.
_boato() {
  local candidate typed=${COMP_WORDS[COMP_CWORD]}
  COMPREPLY=()
  while IFS= read -r candidate; do
    [[ $typed == [\'\"]* ]] || printf -v candidate %q "$candidate"
    COMPREPLY+=("$candidate")
  done < <("${COMP_WORDS[0]}" __complete "${COMP_WORDS[@]:1:COMP_CWORD-1}" "$(tr -d "\\\\'\"" <<<"$typed")" 2>/dev/null)
}
complete -o default -F _boato boato
