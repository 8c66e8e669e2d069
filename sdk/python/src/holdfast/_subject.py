"""Finds a response that belongs to another request, as from a broken proxy or cache."""

import unicodedata
from collections.abc import Mapping
from typing import Any


def foreign_field(asked: Mapping[str, Any], answer: Mapping[str, Any]) -> str | None:
    """A field in which the answer contradicts the request. An empty one does not: the buyer may be erased."""
    for name in ("id", "sku", "buyer", "reference", "payment"):
        # A cancel whose money has left may name any payment of the order's chain, or one that bought nothing.
        if name == "payment" and asked.get("settled") is True:
            continue
        if name in asked and asked[name] != answer.get(name):
            ours, theirs = _normal(name, asked[name]), _normal(name, answer.get(name))
            if ours and theirs and ours != theirs:
                return name
    # A replayed order lacks the lines that were returned since.
    if "id" not in asked and "lines" in asked and asked["lines"] != answer.get("lines") and not _skus(answer) <= _skus(asked):
        return "sku"
    if "orders" not in answer and "places" not in answer:
        return None
    listed = [*_objects(answer.get("orders")), *_objects(answer.get("places"))]
    return next(filter(None, (foreign_field(asked, each) for each in listed)), None)


def _skus(order: Mapping[str, Any]) -> set[str]:
    return {_normal("sku", line.get("sku")) for line in _objects(order.get("lines"))}


def _objects(value: object) -> list[dict[str, Any]]:
    return [each for each in value if isinstance(each, dict)] if isinstance(value, list) else []


def _normal(name: str, value: object) -> str:
    """As a node writes it."""
    text = unicodedata.normalize("NFC", value) if isinstance(value, str) else ""
    return text.lower() if name == "id" else text
