"""Converts between the values of set_data() and get_data() and the entries of the HTTP API."""

from __future__ import annotations

import base64
import json
import math
from collections.abc import Mapping, Set
from typing import Any, Union

from ._client import ClusterError

_BYTES = (bytes, bytearray, memoryview)


class SortedSet(dict[Union[str, bytes], float]):
    """The scores of a sorted set by member, as in SortedSet({"ada": 1.5}). A plain dict is a hash."""

    def __repr__(self) -> str:
        return f"SortedSet({super().__repr__()})"


def to_entries(data: Mapping[Any, Any]) -> list[dict[str, Any]]:
    if not isinstance(data, Mapping):
        raise ClusterError("INVALID_ARGUMENT", f"set_data(): data must be a dict, got {type(data).__name__}")
    entries = []
    for key, value in data.items():
        try:
            kind, content = _typed(value)
            entries.append({"key": _to_text(key), "type": kind, "value": content})
        except (TypeError, ValueError, OverflowError, RecursionError) as error:
            raise ClusterError("INVALID_ARGUMENT", f"set_data(): key {key!r}: {error}. Nothing was written.") from None
    return entries


def _typed(value: Any) -> tuple[str, Any]:
    if isinstance(value, SortedSet):
        return "zset", [[_to_text(member), _to_score(score)] for member, score in value.items()]
    if isinstance(value, (list, tuple)):
        return "list", [_to_text(item) for item in value]
    if isinstance(value, Set):
        return "set", [_to_text(item) for item in value]
    if not isinstance(value, Mapping):
        return "string", _to_text(value)
    # A hash may have a field with one of the names below, but its value is then a string.
    name, inner = next(iter(value.items())) if len(value) == 1 else (None, None)
    if name == "$stream" and isinstance(inner, (list, tuple)):
        return "stream", [{**item, "fields": _to_pairs({**item}.get("fields", {}))} for item in inner]
    if name == "$json" and isinstance(inner, Mapping):
        if list(inner) != ["value"]:
            raise ValueError('a JSON document must have the form {"$json": {"value": document}}')
        return "json", json.dumps(inner["value"], allow_nan=False)
    if name == "$other" and isinstance(inner, Mapping):
        return "other", inner.get("type")
    return "hash", _to_pairs(value)


def _to_pairs(fields: Any) -> list[list[Any]]:
    pairs = fields.items() if isinstance(fields, Mapping) else fields
    if not all(isinstance(pair, (list, tuple)) for pair in pairs):
        raise TypeError("fields must be a dict, or a list of pairs")
    return [[_to_text(name), _to_text(value)] for name, value in pairs]


def _to_text(value: Any) -> Any:
    if isinstance(value, (str, *_BYTES)):
        return value
    if _is_number(value) and (isinstance(value, int) or math.isfinite(value)):
        return str(int(value) if isinstance(value, int) else float(value))
    raise TypeError(f"expected a str, bytes or a finite number, got {type(value).__name__}")


def _to_score(score: Any) -> float | str:
    if not _is_number(score) or math.isnan(score):
        raise TypeError("each score must be a number")
    # JSON has no infinite numbers.
    return float(score) if math.isfinite(score) else "Infinity" if score > 0 else "-Infinity"


def _is_number(value: Any) -> bool:
    return isinstance(value, (int, float)) and not isinstance(value, bool)


def from_names(names: list[Any]) -> list[str | bytes]:
    return [_from_text(name) for name in names]


def from_entries(entries: list[dict[str, Any]]) -> dict[Any, Any]:
    return {_from_text(entry["key"]): _from_typed(entry["type"], entry["value"]) for entry in entries}


def _from_typed(kind: str, value: Any) -> Any:
    if kind == "string":
        return _from_text(value)
    if kind == "hash":
        return dict(_from_pairs(value))
    if kind == "list":
        return from_names(value)
    if kind == "set":
        return set(from_names(value))
    if kind == "zset":
        return SortedSet({_from_text(member): float(score) for member, score in value})
    if kind == "stream":
        return {"$stream": [{"id": item["id"], "fields": _from_fields(item["fields"])} for item in value]}
    if kind == "json":
        return {"$json": {"value": json.loads(value)}}
    return {"$other": {"type": value}}


def _from_fields(fields: list[Any]) -> Any:
    """A stream entry may repeat a name. Its fields then stay a list of pairs."""
    pairs = _from_pairs(fields)
    return dict(pairs) if len(dict(pairs)) == len(pairs) else pairs


def _from_pairs(pairs: list[Any]) -> list[tuple[str | bytes, str | bytes]]:
    return [(_from_text(name), _from_text(value)) for name, value in pairs]


def _from_text(text: Any) -> str | bytes:
    return text if isinstance(text, str) else base64.b64decode(text["$bytes"])
