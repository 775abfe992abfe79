# SPDX-License-Identifier: Apache-2.0
# Fish completion for boato. The program lists the candidates, and the local node knows the names.
function __boato_candidates
    set --local words (commandline --tokenize --cut-at-cursor --current-process)
    set --local typed (commandline --current-token --cut-at-cursor | string unescape)
    set --global __boato_found ($words[1] __complete $words[2..] "$typed" 2>/dev/null)
    set --query __boato_found[1]
end
complete --command boato --no-files --condition __boato_candidates --arguments '$__boato_found'
