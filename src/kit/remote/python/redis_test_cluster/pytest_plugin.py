"""The fixtures `redis_cluster`, `redis_server` and `redis_sentinel`. Installing the package registers them."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from . import Cluster, SentinelGroup, Server, start, start_sentinel, start_server
from ._client import address_from_environment


@pytest.fixture(scope="session")
def redis_cluster_options() -> dict[str, Any]:
    """The keyword arguments of start(). Override it in conftest.py."""
    return {}


@pytest.fixture(scope="session")
def redis_server_options() -> dict[str, Any]:
    """The keyword arguments of start_server(). Override it in conftest.py."""
    return {}


@pytest.fixture(scope="session")
def redis_sentinel_options() -> dict[str, Any]:
    """The keyword arguments of start_sentinel(). Override it in conftest.py."""
    return {}


@pytest.fixture(scope="session")
def redis_cluster_session(redis_cluster_options: dict[str, Any]) -> Iterator[Cluster]:
    """The cluster of `start --exec`, or else a new one. It is not reset between tests."""
    with Cluster() if _is_provided("cluster") else start(**redis_cluster_options) as cluster:
        yield cluster


@pytest.fixture(scope="session")
def redis_server_session(redis_server_options: dict[str, Any]) -> Iterator[Server]:
    """The server of `start --standalone --exec`, or else a new one. It is not reset between tests."""
    with Server() if _is_provided("standalone") else start_server(**redis_server_options) as server:
        yield server


@pytest.fixture(scope="session")
def redis_sentinel_session(redis_sentinel_options: dict[str, Any]) -> Iterator[SentinelGroup]:
    """The group of `start --sentinel --exec`, or else a new one. It is not reset between tests."""
    with SentinelGroup() if _is_provided("sentinel") else start_sentinel(**redis_sentinel_options) as group:
        yield group


@pytest.fixture
def redis_cluster(redis_cluster_session: Cluster) -> Cluster:
    """A cluster that is reset before each test."""
    redis_cluster_session.reset()
    return redis_cluster_session


@pytest.fixture
def redis_server(redis_server_session: Server) -> Server:
    """A standalone server that is reset before each test."""
    redis_server_session.reset()
    return redis_server_session


@pytest.fixture
def redis_sentinel(redis_sentinel_session: SentinelGroup) -> SentinelGroup:
    """A primary, its replicas and Sentinels, which are reset before each test."""
    redis_sentinel_session.reset()
    return redis_sentinel_session


def _is_provided(topology: str) -> bool:
    return address_from_environment() is not None and Cluster().info()["topology"] == topology
