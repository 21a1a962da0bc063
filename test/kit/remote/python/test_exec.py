"""Run by pytest inside `redis-test-cluster start 3 1 --exec`, with redis-py."""

import pytest
from redis.cluster import ClusterNode, RedisCluster
from redis_test_cluster import Cluster, ClusterError


def test_a_write_survives_the_death_of_its_master():
    cluster = Cluster()
    nodes = [ClusterNode(seed["host"], seed["port"]) for seed in cluster.seeds]
    redis = RedisCluster(startup_nodes=nodes)
    assert redis.set("cart", "3 apples")
    cluster.wait_for("in-sync")
    master = cluster.node_for_key("cart")
    cluster.kill(master)
    cluster.advance("20s")
    cluster.wait_for("ok")
    assert cluster.node_for_key("cart") != master
    assert RedisCluster(startup_nodes=nodes[::-1]).get("cart") == b"3 apples"


def test_what_the_cluster_refuses_is_an_error_with_a_code():
    with pytest.raises(ClusterError, match="duration") as error:
        Cluster().advance("soon")
    assert error.value.code == "INVALID_ARGUMENT"
