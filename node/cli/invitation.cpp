// SPDX-License-Identifier: Apache-2.0
#include "node/cli/invitation.hpp"

#include "node/server/socket/control_path.hpp"
#include "node/util/json.hpp"
#include "node/util/text.hpp"

#include <algorithm>
#include <cctype>

namespace boato {
namespace {

std::string key_text(const Key32& key) { return to_base64(std::string{key.begin(), key.end()}); }

bool read_key_text(const std::string& text, Key32& key) {
  const auto bytes = from_base64(text);
  if (!bytes || bytes->size() != key.size()) return false;
  std::ranges::copy(*bytes, key.begin());
  return true;
}

std::optional<Invitation> invitation_in(const Json& object) try {
  Invitation found;
  object.at("name").get_to(found.name);
  object.at("network").get_to(found.network);
  object.at("authority").get_to(found.authority);
  object.at("seeds").get_to(found.seeds);
  object.at("stores").get_to(found.stores);
  found.is_leaf = object.value("leaf", false);
  found.grant = from_base64(object.at("grant").get<std::string>()).value_or("");
  if (!read_key_text(object.at("network_key").get<std::string>(), found.network_key) ||
      !read_key_text(object.at("identity").get<std::string>(), found.identity) || found.grant.empty() ||
      !is_node_name(found.name) || found.seeds.empty())
    return std::nullopt;
  return found;
} catch (const Json::exception&) {
  return std::nullopt;
}

}  // namespace

// The checksum follows the last colon.
std::string to_text(const Invitation& invitation) {
  const std::string object = to_line(Json{{"name", invitation.name},
                                          {"network", invitation.network},
                                          {"authority", invitation.authority},
                                          {"seeds", invitation.seeds},
                                          {"stores", invitation.stores},
                                          {"leaf", invitation.is_leaf},
                                          {"network_key", key_text(invitation.network_key)},
                                          {"identity", key_text(invitation.identity)},
                                          {"grant", to_base64(invitation.grant)}});
  return std::string{Invitation::prefix} + "1:" + to_base64(object) + ':' + checksum(object);
}

Result<Invitation> parse_invitation(std::string text) {
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff"))
    return Error{Errc::bad_config, "the invitation has a UTF-16 byte order mark: save it as UTF-8"};
  if (text.starts_with("\xef\xbb\xbf")) text.erase(0, 3);
  std::erase_if(text, [](unsigned char letter) { return std::isspace(letter) != 0; });
  if (!text.starts_with(Invitation::prefix))
    return Error{Errc::bad_config, "this is no invitation: 'boato invite NAME' writes one"};
  text.erase(0, Invitation::prefix.size());
  if (!text.starts_with("1:"))
    return Error{Errc::bad_config, "the invitation is of a later release: upgrade boato on this host"};
  const std::size_t colon = std::max<std::size_t>(text.rfind(':'), 2);
  const auto object = from_base64(text.substr(2, colon - 2));
  const auto invitation = object && text.substr(colon) == ':' + checksum(*object)
                              ? invitation_in(Json::parse(*object, nullptr, false))
                              : std::nullopt;
  if (!invitation) return Error{Errc::bad_config, "the invitation is damaged or incomplete: copy it again"};
  return *invitation;
}

}  // namespace boato
