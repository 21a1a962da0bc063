"""Run by pytest inside `redis-test-cluster start 3 1 --exec`, with redis-py."""

import pytest
from redis.cluster import ClusterNode, RedisCluster
from redis_test_cluster import Cluster, ClusterError


def test_a_write_survives_the_death_of_its_master():
    cluster = Cluster()
    nodes = [ClusterNode(seed["host"], seed["port"]) for seed in cluster.seeds]
    redis = RedisCluster(startup_nodes=nodes)
    assert redis.set("cart", "3 apples")
    cluster.waitFor(condition="in-sync")
    master = cluster.nodeForKey(key="cart")
    cluster.kill(node=master)
    cluster.advance(duration="20s")
    cluster.waitFor(condition="ok")
    assert cluster.nodeForKey(key="cart") != master
    assert RedisCluster(startup_nodes=nodes[::-1]).get("cart") == b"3 apples"


def test_what_the_cluster_refuses_is_an_error_with_a_code():
    with pytest.raises(ClusterError, match="needs duration") as error:
        Cluster().advance()
    assert error.value.code == "INVALID_ARGUMENT"
