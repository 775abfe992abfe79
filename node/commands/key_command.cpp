// SPDX-License-Identifier: Apache-2.0
#include "node/commands/commands.hpp"
#include "node/gateway/common/scram.hpp"
#include "node/host/config/identity_file.hpp"
#include "node/host/config/key_print.hpp"
#include "node/util/file_text.hpp"

#include <sys/stat.h>
#include <unistd.h>

namespace boato {
namespace {

Exit print_identity(const Key32& seed, Report& report) {
  const std::string id = to_text(peer_of(seed));
  report.out.line(report.json() ? to_line(Json{{"t", "identity"}, {"id", id}}) : id);
  report.out.flush();
  return Exit::done;
}

Exit print_network_key(const Key32& key, Report& report) {
  report.out.line(report.json() ? to_line(Json{{"t", "network_key"}, {"fingerprint", fingerprint(key)}})
                                : fingerprint(key));
  report.out.flush();
  return Exit::done;
}

// FAT and exFAT give every file the mode of the mount.
void warn_if_shared(const std::string& file, const Report& report) {
  if (struct stat facts{}; ::stat(file.c_str(), &facts) == 0 && (facts.st_mode & 077) != 0)
    report.say("warning: other users can read " + file +
               ", so a node will refuse it there: mount the volume with umask=077, or copy the file with "
               "'install -m 600'");
}

Exit new_identity(const std::string& folder, Report& report) {
  struct stat facts {};
  if (::stat((folder + "/identity").c_str(), &facts) == 0) {
    return report.error(Exit::refused, Errc::conflict,
                        folder + " already has an identity; 'boato key show --identity " + folder +
                            "' shows it (an identity is never overwritten)");
  }
  const auto data = DataFolder::open(folder);
  if (!data) return report.error(data.error());
  const auto seed = data->identity(fresh_key());
  if (!seed) return report.error(seed.error());
  warn_if_shared(folder + "/identity", report);
  return print_identity(*seed, report);
}

Exit new_network_key(const std::string& file, Report& report) {
  struct stat facts {};
  if (::stat(file.c_str(), &facts) == 0) {
    return report.error(Exit::refused, Errc::conflict,
                        file + " already exists; remove it first, or choose another name");
  }
  const Key32 key = fresh_key();
  if (const auto written = write_key_file(file, key); !written) return report.error(written.error());
  warn_if_shared(file, report);
  return print_network_key(key, report);
}

Exit print_password_hash(bool scram, Report& report) {
  const char* typed = ::isatty(STDIN_FILENO) == 1 ? ::getpass("Password: ") : nullptr;
  std::string password = typed != nullptr ? typed : text_from(STDIN_FILENO, 4096).value_or("");
  if (password.starts_with("\xef\xbb\xbf")) password.erase(0, 3);
  for (const char end : {'\n', '\r'})
    if (password.ends_with(end)) password.pop_back();
  if (password.empty() || password.find_first_of("\r\n") != std::string::npos)
    return report.error(
        Error{Errc::bad_config, "stdin must have one line with the password, of at most 4 KiB"});
  const auto hash = gateway::hash_password(password);
  if (!hash) return report.error(hash.error());
  const auto keys = scram ? gateway::derive_scram_keys(password) : std::string{};
  if (!keys) return report.error(keys.error());
  Json item{{"t", "password"}, {"hash", *hash}};
  if (scram) item["scram"] = *keys;
  report.out.line(report.json() ? to_line(item) : *hash + (scram ? " scram=" + *keys : ""));
  return Exit::done;
}

}  // namespace

Exit run_key(const Arguments& arguments, Report& report) {
  const KeyArguments& what = arguments.key;
  if (what.action == "password") return print_password_hash(what.scram, report);
  if (what.action == "new")
    return what.identity ? new_identity(what.file, report) : new_network_key(what.file, report);
  const auto key = what.identity ? read_key_file(what.file + "/identity", "the identity file")
                                 : read_key_file(what.file, "the network key", KeyReaders::group);
  if (!key) return report.error(key.error());
  return what.identity ? print_identity(*key, report) : print_network_key(*key, report);
}

}  // namespace boato
