"""What the tests share."""

from collections.abc import Iterator

import pytest
from scripted import Nodes


@pytest.fixture
def nodes() -> Iterator[Nodes]:
    with Nodes() as started:
        yield started
