// SPDX-License-Identifier: Apache-2.0
#include "node/host/config/invited_peer.hpp"

#include "node/host/config/key_print.hpp"
#include "node/util/units.hpp"
#include "overlay/interest/json_lexer.hpp"

#include <sodium.h>

#include <algorithm>
#include <map>

namespace boato {
namespace {

constexpr std::string_view invitation_stem = "boato-invitation-";

// Empty if the text is not base64.
std::string invitation_bytes(std::string_view base64) {
  std::string out(base64.size(), '\0');
  std::size_t size = 0;
  const int failed =
      sodium_base642bin(reinterpret_cast<unsigned char*>(out.data()), out.size(), base64.data(),
                        base64.size(), nullptr, &size, nullptr, sodium_base64_VARIANT_ORIGINAL);
  out.resize(failed != 0 ? 0 : size);
  return out;
}

// The strings and flags of a flat JSON object. The elements of a list are joined with commas.
std::map<std::string, std::string> invitation_fields(const std::string& object) {
  std::map<std::string, std::string> fields;
  std::string room(object.size(), '\0'), name, last;
  JsonLexer lexer{object, room.data()};
  for (JsonWord word = lexer.next(); word < JsonWord::end; word = lexer.next()) {
    if (word == JsonWord::string) {
      last = std::get<std::string_view>(lexer.value());
    } else if (word == JsonWord::scalar) {
      if (const bool* flag = std::get_if<bool>(&lexer.value())) last = *flag ? "true" : "false";
    } else if (word == JsonWord::colon) {
      name = std::exchange(last, "");
    } else if (!last.empty()) {
      std::string& value = fields[name];
      value += (value.empty() ? "" : ",") + std::exchange(last, "");
    }
  }
  return fields;
}

bool read_invitation_key(const std::string& base64, Key32& key) {
  const std::string raw = invitation_bytes(base64);
  if (raw.size() == key.size()) std::ranges::copy(raw, key.begin());
  return raw.size() == key.size();
}

// The JSON object in the line. It is empty if the checksum does not match.
Result<std::string> invitation_object(std::string line) {
  std::erase_if(line, [](unsigned char letter) { return letter <= ' ' || letter > '~'; });
  if (!line.starts_with(invitation_stem))
    return Error{Errc::bad_config, "this is no invitation: 'boato invite NAME' writes one"};
  line.erase(0, invitation_stem.size());
  if (!line.starts_with("1:"))
    return Error{Errc::bad_config, "the invitation is of a later release: upgrade this program"};
  const std::size_t colon = std::max<std::size_t>(line.rfind(':'), 2);
  const std::string object = invitation_bytes(line.substr(2, colon - 2));
  return line.substr(colon) == ':' + checksum(object) ? object : std::string{};
}

}  // namespace

InvitedPeer::~InvitedPeer() {
  sodium_memzero(network_key.data(), network_key.size());
  sodium_memzero(identity.data(), identity.size());
}

Result<void> InvitedPeer::read_line(std::string line, Options& options) {
  const auto object = invitation_object(std::move(line));
  if (!object) return object.error();
  auto fields = invitation_fields(*object);
  grant = invitation_bytes(fields["grant"]);
  if (grant.empty() || !read_invitation_key(fields["network_key"], network_key) ||
      !read_invitation_key(fields["identity"], identity))
    return Error{Errc::bad_config, "the invitation is damaged or incomplete: copy it again"};
  std::ranges::fill(options.invitation, '*');  // the peer keeps its options
  options.network = fields["network"];
  if (options.name.empty()) options.name = fields["name"];
  if (options.join.empty()) options.join = parse_list(fields["seeds"]);
  options.set.emplace(options.set.begin(), "access.authority", fields["authority"]);
  options.leaf = options.leaf || fields["leaf"] == "true";
  if (fields["stores"] != "true") options.set.emplace(options.set.begin(), "node.storage", "false");
  return {};
}

}  // namespace boato
