// SPDX-License-Identifier: Apache-2.0
// The JSON code that handles each byte. A build that does not optimise the node optimises this file.
#include "node/util/json.hpp"

namespace json_detail = nlohmann::detail;

template class json_detail::lexer<boato::Json, json_detail::iterator_input_adapter<const char*>>;
template class json_detail::lexer<boato::Json,
                                  json_detail::iterator_input_adapter<std::string::const_iterator>>;
template class json_detail::serializer<boato::Json>;
