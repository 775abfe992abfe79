// SPDX-License-Identifier: Apache-2.0
#include "node/cli/invitation_list.hpp"

#include "node/host/api/identities.hpp"
#include "node/host/base/durable_files.hpp"
#include "node/util/file_text.hpp"
#include "node/util/line_ends.hpp"
#include "node/util/text.hpp"

#include <sstream>

namespace boato {
namespace {

constexpr const char* invitation_list_suffix = ".invitations";
constexpr const char* invitation_list_format = "boato-invited-1";

}  // namespace

Result<void> record_invitation(const std::string& authority_key, const Invitation& invitation, bool is_last) {
  const std::string path = authority_key + invitation_list_suffix;
  const std::string line =
      std::string{invitation_list_format} + ' ' + invitation.name + ' ' + to_base64(invitation.grant) + '\n';
  const FileHandle file{::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600)};
  if (file && write_all(file.get(), line) && (!is_last || (::fsync(file.get()) == 0 && sync_parent(path))))
    return {};
  return Error{Errc::bad_config, "cannot write " + path + ": " + std::strerror(errno)};
}

Result<std::vector<IssuedInvitation>> read_invitations(const std::string& authority_key) {
  if (::access(authority_key.c_str(), F_OK) != 0)
    return Error{Errc::bad_config,
                 "the list of invitations lies beside the authority's key: give --authority-key"};
  const std::string path = authority_key + invitation_list_suffix;
  std::vector<IssuedInvitation> issued;
  if (::access(path.c_str(), F_OK) != 0) return issued;
  const auto content = read_file(path, std::size_t{256} << 20);
  if (!content) return content.error();
  std::istringstream lines{with_line_feeds(*content)};
  for (std::string line; std::getline(lines, line);) {
    std::string format, name, encoded;
    std::istringstream{line} >> format >> name >> encoded;
    std::string statement = from_base64(encoded).value_or("");
    auto grant = read_signed_rule(statement);
    if (format != invitation_list_format || !grant)
      return Error{Errc::bad_config, path + ':' + std::to_string(issued.size() + 1) +
                                         ": the line is damaged, or of a later release"};
    issued.push_back({std::move(name), std::move(*grant), std::move(statement)});
  }
  return issued;
}

}  // namespace boato
