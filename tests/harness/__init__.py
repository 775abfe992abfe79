# SPDX-License-Identifier: Apache-2.0
"""The harness of all tests that run real processes. docs/testing.md describes it.

Each folder of such tests has a symbolic link to this package, so that its scripts run without any setup.
"""
from .case import LabTest, main
from .control import Control
from .environment import (BIN, BOATO, BUILD, FULL, PATIENCE, SANITIZED, SKIPPED, SLOWDOWN, SOURCE, library_variables,
                          program)
from .gateways import Gateways
from .lab import Lab, clean_up_on_signals
from .node import Node, await_links, create_topic
from .process import Process, as_lines, kill_all, payloads
from .proxy import Proxy
from .waiting import until

__all__ = ["BIN", "BOATO", "BUILD", "FULL", "PATIENCE", "SANITIZED", "SKIPPED", "SLOWDOWN", "SOURCE", "Control",
           "Gateways", "Lab", "LabTest", "Node", "Process", "Proxy", "as_lines", "await_links", "clean_up_on_signals",
           "create_topic", "kill_all", "library_variables", "main", "payloads", "program", "until"]
