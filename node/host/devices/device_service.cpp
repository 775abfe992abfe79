// SPDX-License-Identifier: Apache-2.0
#include "node/host/devices/device_service.hpp"

#include "node/host/devices/device_holder.hpp"
#include "node/host/devices/leaf_reporter.hpp"
#include "overlay/membership/membership.hpp"

namespace boato {

DeviceService::DeviceService(PeerCore& core, const Network& network, HostLog& log, Setup setup)
    : core_{core} {
  const DeviceSend sender = std::bind_front(&DeviceService::send, this);
  if (holds_devices(core.self().flags))
    holder_ =
        std::make_unique<DeviceHolder>(core, network, log, sender, setup.authority, std::move(setup.path));
  if (core.self().is_leaf())
    reporter_ = std::make_unique<LeafReporter>(core, sender,
                                               LeafReporter::Traits{setup.keeps_identity, setup.has_name});
}

DeviceService::~DeviceService() = default;

bool DeviceService::send(const PeerId& to, std::string_view message) {
  return core_.links().find(to) && core_.send_direct(now_, to, {}, wire::Service::devices, bytes(message));
}

const LinkInfo* DeviceService::link_to_holder() const {
  for (const ActivePeer& active : core_.membership().active())
    if (const LinkInfo* link = core_.links().find(active.link); link && holds_devices(link->flags))
      return link;
  for (const LinkInfo& link : core_.links().all())
    if (holds_devices(link.flags)) return &link;
  return nullptr;
}

std::shared_ptr<DeviceService::Asked> DeviceService::ask(Time now, const report::DeviceQuestion& question) {
  now_ = now;
  if (holder_) return std::make_shared<Asked>(Asked{{}, holder_->answer(now, core_.self().id, question)});
  const LinkInfo* link = link_to_holder();
  if (!link) return nullptr;
  std::erase_if(asked_, [](const auto& entry) { return entry.second.expired(); });
  auto asked = std::make_shared<Asked>(Asked{link->id});
  asked_[++last_number_] = asked;
  send(PeerId{link->peer}, device_message(wire::DeviceAsk{last_number_}, report::encode(question)));
  return asked;
}

bool DeviceService::on_direct(Time now, const DirectMessage& message) {
  if (message.service != wire::Service::devices) return false;
  now_ = now;
  const LinkInfo* link = core_.links().find(message.from);
  if (!link || link->incarnation != message.incarnation) return true;
  if (holder_) return holder_->on_message(now, *link, message.body.bytes());
  wire::DeviceReply reply;
  report::DeviceAnswer answer;
  if (Bytes body; !wire::decode(message.body.bytes(), reply, &body) || !report::decode(text(body), answer))
    return false;
  const auto found = asked_.find(reply.number);
  if (const auto asked = found == asked_.end() ? nullptr : found->second.lock();
      asked && asked->link == link->id)
    asked->answer = std::move(answer);
  return true;
}

void DeviceService::step(Time now, bool is_closing) {
  now_ = now;
  if (holder_) holder_->step(now, is_closing);
  if (reporter_) reporter_->step(now, is_closing);
}

Time DeviceService::next_deadline() const { return holder_ ? holder_->next_deadline() : never; }

bool DeviceService::has_list() const { return holder_ && holder_->has_caught_up(); }

std::string DeviceService::name_of(const PeerId& device) const {
  const DeviceEntry* entry = holder_ ? holder_->table().find(device) : nullptr;
  return entry ? entry->name() : std::string{};
}

void DeviceService::check_limits(TightLimits& limits) const {
  if (!holder_) return;
  const DeviceTable& table = holder_->table();
  limits.check("devices without an invitation ('boato devices forget' removes one)", table.uninvited(),
               table.limits().uninvited);
}

}  // namespace boato
