"""The HTTP client that the generated methods use."""

from __future__ import annotations

import base64
import datetime
import http.client
import ipaddress
import json
import os
import re
import subprocess
import urllib.parse
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, TypeVar, cast

from ._patterns import UnsupportedPattern, to_javascript

if TYPE_CHECKING:
    from .results import Address

Self = TypeVar("Self", bound="Client")


class ClusterError(Exception):
    """A call was refused or failed. `code` is the kind of failure, such as "TIMEOUT"."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code


class Client:
    def __init__(self, address: str | None = None, process: subprocess.Popen[str] | None = None) -> None:
        """Takes the URL of the HTTP API. Default: the environment variable REDIS_TEST_CLUSTER_CONTROL."""
        address = address or address_from_environment()
        if not address:
            raise ClusterError("NOT_STARTED", "no control address: call start(), or set REDIS_TEST_CLUSTER_CONTROL")
        url = urllib.parse.urlsplit(address)
        if url.scheme != "http" or not url.netloc:
            raise ClusterError("INVALID_ARGUMENT", "a control address looks like http://127.0.0.1:41234/?token=...")
        self._host = url.netloc
        self._token = urllib.parse.parse_qs(url.query).get("token", [""])[0]
        self._process = process

    @property
    def seeds(self) -> list[Address]:
        """The addresses for a Redis client: a cluster's nodes, a server's primary endpoint, or the Sentinels."""
        return cast("list[Address]", self.call("info")["seeds"])

    def call(self, verb: str, **params: Any) -> Any:
        """Calls an endpoint of the HTTP API and returns its JSON result. Raises ClusterError."""
        named = {_camel_case(name): _with_node_names(value) for name, value in params.items()}
        body = json.dumps(named, default=to_json, separators=(",", ":"))
        connection = http.client.HTTPConnection(self._host)
        try:
            connection.request("POST", f"/v1/{_camel_case(verb)}", body, {"Authorization": f"Bearer {self._token}"})
            response = connection.getresponse()
            result = json.load(response)
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise ClusterError("CONNECTION_LOST", f"{verb}(): no cluster answers at {self._host}: {error}") from error
        finally:
            connection.close()
        if response.status != 200:
            raise ClusterError(result["error"]["code"], result["error"]["message"])
        return result

    def _send(self, verb: str, params: dict[str, Any]) -> Any:
        # A fault or a migration is sent as its handle number.
        if isinstance(params.get("handle"), Mapping):
            params["handle"] = params["handle"]["handle"]
        return self.call(verb, **{name: value for name, value in params.items() if value is not None})

    def close(self) -> None:
        """Stops the nodes if start(), start_server() or start_sentinel() started them."""
        process, self._process = self._process, None
        if process is None:
            return
        try:
            # Stop through the API, because a signal might reach only a wrapper, such as npx.
            self.call("stop")
        except ClusterError:
            process.terminate()
        process.communicate()

    def __enter__(self: Self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def address_from_environment() -> str | None:
    address = os.environ.get("REDIS_TEST_CLUSTER_CONTROL", "").strip()
    return None if address.lower() in ("", "0", "false", "no", "off") else address


def decode_bytes(reply: Any) -> Any:
    if isinstance(reply, list):
        return [decode_bytes(item) for item in reply]
    return base64.b64decode(reply) if isinstance(reply, str) else reply


def to_json(value: object) -> object:
    if isinstance(value, (bytes, bytearray, memoryview)):
        return {"$bytes": base64.b64encode(value).decode()}
    if isinstance(value, datetime.timedelta):
        return value.total_seconds() * 1000
    if isinstance(value, datetime.datetime):
        return round(value.timestamp() * 1000)
    if isinstance(value, re.Pattern):
        try:
            return {"$regexp": to_javascript(value)}
        except UnsupportedPattern as error:
            raise ClusterError(
                "INVALID_ARGUMENT", f"cannot use the pattern {value.pattern!r}: it has {error}"
            ) from None
    raise TypeError(f"a {type(value).__name__} cannot be sent to the cluster")


def _with_node_names(value: Any) -> Any:
    """Replaces each (host, port), such as an element of group.sentinels, with the name of that node."""
    if isinstance(value, tuple) and len(value) == 2 and isinstance(value[1], int) and _is_ip(value[0]):
        return f"{value[0]}:{value[1]}"
    if isinstance(value, (list, tuple)):
        return [_with_node_names(item) for item in value]
    if isinstance(value, dict):
        return {name: _with_node_names(item) for name, item in value.items()}
    return value


def _is_ip(value: object) -> bool:
    try:
        ipaddress.ip_address(value if isinstance(value, str) else "")
    except ValueError:
        return False
    return True


def _camel_case(name: str) -> str:
    return re.sub(r"_([a-z]?)", lambda match: match[1].upper(), name)
