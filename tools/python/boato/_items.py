# SPDX-License-Identifier: Apache-2.0
"""Messages and items in the JSON of the control socket."""
from __future__ import annotations

import base64

from ._admin import Json
from ._messages import Event, Gap, Member, Message, Value, json_attributes, new_event, new_gap
from ._steps import microseconds


def _bytes_in(item: Json, name: str) -> bytes:
    return base64.b64decode(item[f"{name}_b64"]) if f"{name}_b64" in item else str(item.get(name, "")).encode()


def _attributes_in(item: Json) -> dict[str, Value]:
    return {name: bytes.fromhex(value["hex"]) if isinstance(value, dict) else value
            for name, value in (item.get("attrs") or {}).items()}


def member_of(item: Json) -> Member:
    return Member(item["id"], item.get("name") or "", _attributes_in(item))


def event_of(item: Json) -> Event:
    attributes = _attributes_in(item)
    return new_event(item["topic"], _bytes_in(item, "payload"), _bytes_in(item, "key"), item["type"], attributes,
                     item["publisher"], item["incarnation"], item["seq"], item["number"], item["time_us"] / 1e6)


def fields_of(message: Message) -> Json:
    return {"key_b64": base64.b64encode(message.key).decode() or None, "type": message.content_type or None,
            "attrs": json_attributes(message.attributes) or None, "ttl_us": microseconds(message.ttl) or None}


def gap_of(item: Json) -> Gap:
    last = (item["publisher"], item["incarnation"], item["last"]) if "publisher" in item else None
    return new_gap(item["topic"], item["reason"], item["count"], last)
