"""The fixtures for pytest. Load them with `pytest_plugins = ["holdfast.pytest_plugin"]`."""

from collections.abc import Iterator

import pytest

from .testing import DevCluster


@pytest.fixture
def dev_cluster(monkeypatch: pytest.MonkeyPatch) -> Iterator[DevCluster]:
    """A new Holdfast cluster for one test. The environment has its settings, but a client that was made before keeps its own."""
    with DevCluster() as cluster:
        _export(cluster, monkeypatch)
        yield cluster


@pytest.fixture
def dev_cluster_with_keys(monkeypatch: pytest.MonkeyPatch) -> Iterator[DevCluster]:
    """Like `dev_cluster`, but it requires keys from its start, and the environment has a shop's HOLDFAST_KEY."""
    with DevCluster(keys=True) as cluster:
        _export(cluster, monkeypatch)
        yield cluster


def _export(cluster: DevCluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("HOLDFAST_KEY", raising=False)
    for name, value in cluster.env.items():
        monkeypatch.setenv(name, value)
