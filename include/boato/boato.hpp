// SPDX-License-Identifier: Apache-2.0
// Everything a program that embeds a peer may include. Std only.
#pragma once

#include <boato/access.hpp>
#include <boato/admin.hpp>
#include <boato/backup.hpp>
#include <boato/compaction.hpp>
#include <boato/compaction_policy.hpp>
#include <boato/completion.hpp>
#include <boato/device.hpp>
#include <boato/device_list.hpp>
#include <boato/event.hpp>
#include <boato/group.hpp>
#include <boato/inspection.hpp>
#include <boato/key_value.hpp>
#include <boato/log_admin.hpp>
#include <boato/machine.hpp>
#include <boato/network.hpp>
#include <boato/nodes.hpp>
#include <boato/peer.hpp>
#include <boato/queue.hpp>
#include <boato/queue_take.hpp>
#include <boato/request.hpp>
#include <boato/result.hpp>
#include <boato/storage.hpp>
#include <boato/subscription.hpp>
#include <boato/topic.hpp>
#include <boato/topology.hpp>
#include <boato/transfer.hpp>
#include <boato/types.hpp>
#include <boato/version.hpp>
