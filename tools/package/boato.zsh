#compdef boato
# SPDX-License-Identifier: Apache-2.0
# Zsh completion for boato. The program lists the candidates, and the local node knows the names.
_boato() {
  local -a candidates
  candidates=(${(f)"$("${words[1]}" __complete "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" 2>/dev/null)"})
  compadd -a candidates || _files
}
if [[ ${funcstack[1]} == _boato ]]; then _boato "$@"; else compdef _boato boato; fi
