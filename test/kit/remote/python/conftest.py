import json
import os

import pytest


@pytest.fixture(scope="session")
def program():
    return json.loads(os.environ["PROGRAM"])


@pytest.fixture(scope="session")
def redis_server_options(program):
    return {"program": program, "replicas": 1, "clock": "manual", "config": {"maxmemory": "5mb", "appendonly": True}}


@pytest.fixture(scope="session")
def redis_sentinel_options(program):
    directives = {"requirepass": "secret", "sentinel": ["parallel-syncs orders 2"]}
    return {"program": program, "name": "orders", "down_after": "2s", "clock": "manual", "sentinel_config": directives}
