// SPDX-License-Identifier: Apache-2.0
// Each command, from its arguments to its exit code.
#pragma once

#include "node/cli/arguments.hpp"
#include "node/config/config.hpp"
#include "node/format/report.hpp"
#include "node/util/exit_code.hpp"

namespace boato {

Exit run_node(const Arguments& arguments, const Config& config, Report& report);
Exit run_pub(const Arguments& arguments, const Config& config, Report& report);
Exit run_sub(const Arguments& arguments, const Config& config, Report& report);
Exit run_topic(const Arguments& arguments, const Config& config, Report& report);
Exit run_queue(const Arguments& arguments, const Config& config, Report& report);
Exit run_key_value(const Arguments& arguments, const Config& config, Report& report);
Exit run_group(const Arguments& arguments, const Config& config, Report& report);
Exit run_req(const Arguments& arguments, const Config& config, Report& report);
Exit run_reply(const Arguments& arguments, const Config& config, Report& report);
Exit run_status(const Arguments& arguments, const Config& config, Report& report);
Exit run_set(const Arguments& arguments, const Config& config, Report& report);
Exit run_transfer(const Arguments& arguments, const Config& config, Report& report);
Exit run_backup_inspection(const Arguments& arguments, Report& report);
Exit run_nodes(const Arguments& arguments, const Config& config, Report& report);
Exit run_devices(const Arguments& arguments, const Config& config, Report& report);
Exit run_outbox(const Arguments& arguments, const Config& config, Report& report);
Exit run_leave(const Arguments& arguments, const Config& config, Report& report);
Exit run_peers(const Arguments& arguments, const Config& config, Report& report);
Exit run_trace(const Arguments& arguments, const Config& config, Report& report);
Exit run_topo(const Arguments& arguments, const Config& config, Report& report);
Exit run_access(const Arguments& arguments, const Config& config, Report& report);
Exit run_health(const Arguments& arguments, const Config& config, Report& report);
Exit run_completion(const Arguments& arguments, Report& report);
Exit run_top(const Arguments& arguments, const Config& config, Report& report);
Exit run_filter(const Arguments& arguments, Report& report);
Exit run_doctor(const Arguments& arguments, const Config& config, Report& report);
Exit run_init(const Arguments& arguments, Report& report);
Exit run_invite(const Arguments& arguments, const Config& config, Report& report);
Exit run_invitations(const Arguments& arguments, const Config& config, Report& report);
Exit run_join(const Arguments& arguments, Report& report);
Exit run_key(const Arguments& arguments, Report& report);
Exit run_config(const Arguments& arguments,
                Report& report);  // loads the config itself: that may be what fails

}  // namespace boato
