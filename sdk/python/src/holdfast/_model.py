"""The base of all answers, and how JSON becomes one."""

from collections.abc import Callable
from dataclasses import dataclass, field, fields
from datetime import datetime
from functools import cache
from typing import Any, Literal, Self, get_args, get_origin, get_type_hints

Decoder = Callable[[Any], Any]


@dataclass(frozen=True, kw_only=True)
class Model:
    """An answer, or a part of one."""

    raw: dict[str, Any] = field(default_factory=dict, repr=False, compare=False)
    """The JSON as it came, also with the fields that this release does not know."""

    @classmethod
    def from_json(cls, raw: Any) -> Self:
        """Raises ValueError if a required field is missing, or if a field has another type."""
        try:
            given = _checked(dict, raw)
            model: type = cls
            return cls(raw=given, **{name: decode(given[key]) for name, key, decode in _plan(model) if key in given})
        except TypeError as error:
            raise ValueError(f"no {cls.__name__}: {error}") from None


def as_json(model: Model) -> dict[str, Any]:
    """A part of an answer, for a request. It is not `raw`, which a copy by `dataclasses.replace` keeps unchanged."""
    kind: type = type(model)
    return {key: value for name, key, _ in _plan(kind) if (value := getattr(model, name)) not in (None, [])}


@cache
def _plan(model: type) -> list[tuple[str, str, Decoder]]:
    """For each field its name, its name in JSON, and its decoder."""
    hints = get_type_hints(model)
    return [(each.name, each.name.removesuffix("_"), _decoder(hints[each.name])) for each in fields(model) if each.name != "raw"]


def _decoder(hint: Any) -> Decoder:
    origin, parts = get_origin(hint), get_args(hint)
    # Later releases may add values.
    if origin is Literal:
        return _decoder(str)
    if origin is list:
        item = _decoder(parts[0])
        return lambda value: [item(each) for each in _checked(list, value)]
    if type(None) in parts:
        present = _decoder(parts[0])
        return lambda value: None if value is None else present(value)
    if hint is datetime:
        return datetime.fromisoformat
    if origin is None and issubclass(hint, Model):
        return lambda value: hint.from_json(value)
    return lambda value: _checked(origin or hint, value)


def _checked(kind: type, value: object) -> Any:
    if not isinstance(value, kind):
        raise TypeError(f"{type(value).__name__} in place of {kind.__name__}")
    return value
