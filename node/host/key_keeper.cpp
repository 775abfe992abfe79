// SPDX-License-Identifier: Apache-2.0
#include "node/host/key_keeper.hpp"

#include "node/engine/delivery/log.hpp"
#include "node/host/config/key_print.hpp"
#include "node/host/config/received_keys.hpp"
#include "overlay/core/access/key_exchange.hpp"

#include <sodium.h>

namespace boato {
namespace {

bool are_same_keys(const LinkSetup& a, const LinkSetup& b) {
  return a.network_key == b.network_key && a.previous_key == b.previous_key;
}

void copy_keys(const LinkSetup& from, LinkSetup& to) {
  if (to.previous_key) wipe(to.previous_key->data(), to.previous_key->size());
  to.network_key = from.network_key;
  to.previous_key = from.previous_key;
}

std::vector<std::byte> seal_network_key(const Key32& key, const wire::SealingKey& to) {
  std::vector<std::byte> box(key.size() + crypto_box_SEALBYTES);
  if (crypto_box_seal(reinterpret_cast<unsigned char*>(box.data()), key.data(), key.size(), to.raw.data()) !=
      0)
    box.clear();
  return box;
}

}  // namespace

struct KeyKeeper::State {
  struct Work {
    wire::SealingKey seal_to;
    Key32 seal_secret{};
    LinkSetup keys;  // room for keys that are not in use yet
  };

  Secrets::Owner configured;  // from the key files or the invitation
  Locked<ReceivedKeys> received;
  Locked<Work> work;
};

KeyKeeper::KeyKeeper(const HostParts& parts, KeyExchange& exchange, HostLog& log)
    : parts_{parts}, exchange_{exchange}, log_{log} {}

KeyKeeper::~KeyKeeper() = default;

Result<void> KeyKeeper::load(Time now) {
  if (!parts_.secrets->link.network_key) return {};
  auto configured = Secrets::make();
  if (!configured) return configured.error();
  auto received = ReceivedKeys::read(parts_.options.data_dir);
  if (!received) return received.error();
  auto work = make_locked<State::Work>();
  if (!work) return work.error();
  crypto_box_keypair((*work)->seal_to.raw.data(), (*work)->seal_secret.data());
  copy_keys(parts_.secrets->link, (*configured)->link);
  state_ = std::make_unique<State>(State{std::move(*configured), std::move(*received), std::move(*work)});
  if (state_->received->yield_to(state_->configured->link)) store(now);
  apply(now);
  return {};
}

// The key of an invitation stays.
Result<Secrets::Owner> KeyKeeper::read_configured() const {
  auto fresh = Secrets::make();
  if (!fresh) return fresh;
  const std::string& file = parts_.options.network_key_file;
  if (file.empty()) copy_keys(state_->configured->link, (*fresh)->link);
  if (const auto read = (*fresh)->read_network_keys(file); !read) return read.error();
  return fresh;
}

Result<bool> KeyKeeper::reload(Time now) {
  if (!state_) return false;
  auto fresh = read_configured();
  has_reload_failed_ = !fresh;
  if (!fresh) return fresh.error();
  state_->configured = std::move(*fresh);
  ReceivedKeys& received = *state_->received;
  // Writing again also replaces a file that was removed or damaged.
  if (received.yield_to(state_->configured->link) || received.statement_size > 0) store(now);
  return apply(now);
}

bool KeyKeeper::follow(Time now) {
  if (now >= retry_at_) store(now);
  bool have_changed = false;
  while (const auto change = exchange_.take_change()) {
    if (!take(*change)) break;
    store(now);
    if (!apply(now)) continue;
    have_changed = true;
    const std::string reason = "the network key is now " + fingerprint(*parts_.secrets->link.network_key) +
                               (change->rotation.is_finished ? " alone" : "");
    log_.write("key.received", {.peer = &change->rotation.issuer, .reason = reason});
  }
  return have_changed;
}

// False: the sealed key is not the one that the statement names.
bool KeyKeeper::take(const KeyChange& change) {
  const LinkSetup& used = parts_.secrets->link;
  const std::optional<Key32>& configured = state_->configured->link.network_key;
  ReceivedKeys& received = *state_->received;
  const SignedRotation& rotation = change.rotation;
  if (rotation.key != hash_of_key(used.network_key)) {
    State::Work& work = *state_->work;
    std::optional<Key32>& opened = work.keys.network_key;
    const std::vector<std::byte>& box = change.sealed_key;
    if (box.size() != sizeof(Key32) + crypto_box_SEALBYTES ||
        crypto_box_seal_open(opened.emplace().data(), reinterpret_cast<const unsigned char*>(box.data()),
                             box.size(), work.seal_to.raw.data(), work.seal_secret.data()) != 0 ||
        hash_of_key(opened) != rotation.key)
      return false;
    received.replaces = hash_of_key(configured);
    received.key = *opened;
    received.previous =
        rotation.previous == hash_of_key(used.network_key) ? *used.network_key : *used.previous_key;
  } else if (rotation.is_finished && received.overrides(configured)) {
    wipe(received.previous.data(), received.previous.size());
  }
  received.set_statement(rotation.statement, rotation);
  return true;
}

// Keys change rarely, so the loop waits for the disk.
void KeyKeeper::store(Time now) {
  const std::string& folder = parts_.options.data_dir;
  const Result<void> written =
      folder.empty() ? Error{Errc::bad_config, "it has no data folder"} : state_->received->write(folder);
  retry_at_ = written || folder.empty() ? never : now + std::chrono::seconds{5};
  const bool is_news = !written && (write_failure_.empty() || folder.empty());
  write_failure_ = written ? "" : written.error().detail;
  if (is_news && state_->received->overrides(state_->configured->link.network_key))
    log_.write("key.write_failed",
               {.level = "error", .reason = "a restart would lose the new network key: " + write_failure_});
}

bool KeyKeeper::apply(Time now) {
  LinkSetup &used = parts_.secrets->link, &wanted = state_->work->keys;
  const ReceivedKeys& received = *state_->received;
  copy_keys(state_->configured->link, wanted);
  received.apply_to(wanted);
  const bool have_changed = !are_same_keys(used, wanted);
  copy_keys(wanted, used);
  exchange_.set_keys(
      now, {.key = hash_of_key(used.network_key),
            .previous = hash_of_key(used.previous_key),
            .is_received = received.overrides(state_->configured->link.network_key),
            .former = {received.former.begin(), received.former.end()},
            .rotation = decode_rotation(Bytes{received.statement}.first(received.statement_size)),
            .seal_to = state_->work->seal_to,
            .seal = [&used](const wire::SealingKey& to) { return seal_network_key(*used.network_key, to); }});
  return have_changed;
}

const LinkSetup& KeyKeeper::lasting_keys() const {
  return has_reload_failed_ || !write_failure_.empty() ? state_->configured->link : parts_.secrets->link;
}

std::string KeyKeeper::fault() const {
  if (!state_) return {};
  const auto next = read_configured();
  if (!next) return "Its next start would fail: " + next.error().detail;
  const auto stored = ReceivedKeys::read(parts_.options.data_dir);
  if (!stored) return "Its next start would fail: " + stored.error().detail;
  const bool are_files_new = !are_same_keys((*next)->link, state_->configured->link);
  (*stored)->apply_to((*next)->link);
  if (are_same_keys((*next)->link, parts_.secrets->link)) return {};
  if (are_files_new) return "Its key files differ from the keys that it runs with";
  return "A restart would lose the key that it has received: " +
         (write_failure_.empty() ? received_keys_path(parts_.options.data_dir) + " was removed or replaced"
                                 : write_failure_);
}

}  // namespace boato
