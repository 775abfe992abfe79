# SPDX-License-Identifier: Apache-2.0
"""Administration and inspection. Both kinds of peer answer these as requests of docs/control.md."""
from __future__ import annotations

import datetime
import os
from typing import Any, Callable, Mapping

from ._messages import Attributes, json_attributes
from ._steps import Steps, deadline_in, microseconds

Json = dict[str, Any]
Path = str | os.PathLike[str]
Setting = str | int | float | datetime.timedelta | None


def with_units(settings: Mapping[str, Setting]) -> Json:
    """Gives durations their unit, because a number means seconds in this package. It leaves out None."""
    fields: Json = {name: value for name, value in settings.items() if value is not None}
    for name in ("lease", "retain_for"):
        value = fields.get(name)
        seconds = value.total_seconds() if isinstance(value, datetime.timedelta) else value
        if isinstance(seconds, (int, float)) and not isinstance(seconds, bool):
            fields[name] = f"{seconds * 1e6:.0f}us"
    return fields


class Admin:
    def __init__(self, ask: Callable[[Json, float], Steps[list[Json]]]) -> None:
        self._ask = ask

    def call(self, /, request: Mapping[str, Any], timeout: float | None = 30) -> Steps[list[Json]]:
        """Sends any request of the control socket, without its "id", and returns the items of the answer."""
        return self._ask(dict(request), deadline_in(timeout))

    def _last(self, request: Json, timeout: float | None = 30) -> Steps[Json]:
        return (yield from self.call(request, timeout))[-1]

    def _do(self, request: Json) -> Steps[None]:
        yield from self.call(request)

    def status(self, /) -> Steps[Json]:
        """The peer's addresses, links, store, problems and counters."""
        return self._last({"do": "status"})

    def health(self, /) -> Steps[Json]:
        """The problems of the whole overlay."""
        return self._last({"do": "health"})

    def metrics(self, /) -> Steps[list[Json]]:
        """The peer's metrics, each with `name`, `labels` and `value`."""
        return self.call({"do": "metrics"})

    def logs(self, /, after: int = 0) -> Steps[list[Json]]:
        """The lines of the peer's log whose `number` is above `after`. The peer keeps the newest 1,000."""
        return self.call({"do": "logs", "after": after})

    def links(self, /) -> Steps[list[Json]]:
        """The peer's own links."""
        return self.call({"do": "peers"})

    def topology(self, /, within: float = 2, topic: str | None = None, publisher: str | None = None) -> Steps[Json]:
        """Asks all peers for their links. With `topic`, it also shows how each one got the newest event."""
        request = {"do": "topology", "within_us": microseconds(within), "topic": topic, "publisher": publisher}
        return self._last(request, 2 * within + 30)

    def trace(self, /, topic: str, event: str, within: float = 2) -> Steps[list[Json]]:
        """What became of the event with this `id` at each member."""
        return self.call({"do": "trace", "topic": topic, "event": event, "within_us": microseconds(within)},
                         within + 30)

    def set_attributes(self, /, attributes: Attributes) -> Steps[None]:
        """Changes the peer's attributes, which publishers can target. None removes one."""
        return self._do({"do": "set", "attrs": json_attributes(attributes)})

    def topics(self, /) -> Steps[list[Json]]:
        """The topics that the peer knows."""
        return self.call({"do": "topics"})

    def topic(self, /, name: str) -> Steps[Json]:
        """A topic's contract, replicas and cursors."""
        return self._last({"do": "topic", "topic": name, "stores": True})

    def members(self, /, topic: str) -> Steps[list[Json]]:
        """The peers that have the topic open, with their filters and attributes."""
        return self.call({"do": "topic", "topic": topic, "members": True})

    def update_topic(self, /, name: str, **contract: Setting) -> Steps[Json]:
        """Changes a topic's retention, its number of replicas or their place."""
        return self._last({"do": "topic", "topic": name, "update": True, "contract": with_units(contract)})

    def remove_topic(self, /, name: str) -> Steps[None]:
        """Removes a topic with its events everywhere."""
        return self._do({"do": "topic", "topic": name, "remove": True})

    def recover_topic(self, /, name: str, survivor: str | None = None, force: bool = False) -> Steps[Json]:
        """Plans how a topic without a quorum continues on one replica. `force` does it, which may lose events."""
        return self._last({"do": "topic", "topic": name, "recover": True, "from": survivor, "force": force})

    def forget_cursor(self, /, topic: str, durable: str) -> Steps[None]:
        """Deletes the position of a durable subscription."""
        return self._do({"do": "topic", "topic": topic, "forget": durable})

    def remove_group(self, /, name: str) -> Steps[None]:
        """Destroys a group, which ends the subscriptions of its members."""
        return self._do({"do": "group", "group": name, "destroy": True})

    def queues(self, /) -> Steps[list[Json]]:
        """The queues with their options and their numbers of messages."""
        return self.call({"do": "queue", "action": "list"})

    def peek_queue(self, /, name: str, count: int = 100) -> Steps[list[Json]]:
        """The oldest unsettled messages. It takes none."""
        return self.call({"do": "transfer", "action": "peek", "queue": name, "count": count}, None)

    def move_messages(self, /, source: str, target: str, count: int | None = None) -> Steps[Json]:
        """Moves waiting messages to another queue, where their tries start again."""
        return self._last({"do": "transfer", "action": "move", "queue": source, "to": target, "count": count}, None)

    def remove_queue(self, /, name: str) -> Steps[None]:
        """Removes a queue with its messages everywhere."""
        return self._do({"do": "queue", "action": "remove", "queue": name})

    def nodes(self, /) -> Steps[list[Json]]:
        """The nodes of the overlay, whether they are up or not."""
        return self.call({"do": "nodes"})

    def check_node(self, /, node: str) -> Steps[list[Json]]:
        """The topics that would have no quorum if the node stopped now."""
        return self.call({"do": "nodes", "check": node})

    def forget_node(self, /, node: str) -> Steps[Json]:
        """Declares a node gone for good, so that its replicas are replaced."""
        return self._last({"do": "nodes", "forget": node})

    def leave(self, /, within: float = 3600) -> Steps[Json]:
        """Moves the peer's replicas to other nodes, and stops the peer."""
        return self._last({"do": "leave", "within_us": microseconds(within)}, None)

    def deny(self, /, peer: str) -> Steps[Json]:
        """Excludes a peer from an overlay that has no authority."""
        return self._last({"do": "access", "deny": peer})

    def allow(self, /, peer: str) -> Steps[Json]:
        """Admits a denied peer again."""
        return self._last({"do": "access", "allow": peer})

    def back_up(self, /, folder: Path) -> Steps[Json]:
        """Writes the overlay's topics, cursors, queues and access rules into a folder, and returns the totals."""
        return self._last({"do": "transfer", "action": "backup", "file": os.path.abspath(folder)}, None)

    def restore(self, /, folder: Path) -> Steps[Json]:
        """Loads a backup, and returns the totals."""
        return self._last({"do": "transfer", "action": "restore", "file": os.path.abspath(folder)}, None)
