"""Starts and controls a redis-test-cluster. Needs only the standard library.

with start(3, 1) as cluster:
    redis = RedisCluster(**cluster.seeds[0])
    cluster.kill(cluster.node_for_key("cart"))
    cluster.wait_for("ok")
"""

from ._client import ClusterError
from ._data import SortedSet
from ._methods import Cluster, SentinelGroup, Server
from ._start import start, start_sentinel, start_server

__all__ = ["Cluster", "ClusterError", "SentinelGroup", "Server", "SortedSet", "start", "start_sentinel", "start_server"]
