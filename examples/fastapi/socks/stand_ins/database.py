"""A STAND-IN for your database: a folder for each table, and a file for each row. Several processes can share it."""

import json
import os
from contextlib import suppress
from pathlib import Path
from tempfile import NamedTemporaryFile
from typing import Any
from urllib.parse import quote

Row = dict[str, Any]


def place(table: str, row_id: str) -> Path:
    return Path(os.environ["SHOP_DATA"], table, f"{quote(row_id, safe='')}.json")


def insert(table: str, row_id: str, row: Row) -> None:
    """Like INSERT … ON CONFLICT DO NOTHING."""
    place(table, row_id).parent.mkdir(parents=True, exist_ok=True)
    with NamedTemporaryFile("w", dir=os.environ["SHOP_DATA"]) as draft, suppress(FileExistsError):
        json.dump(row, draft)
        draft.flush()
        os.link(draft.name, place(table, row_id))


def get(table: str, row_id: str) -> Row | None:
    file = place(table, row_id)
    return json.loads(file.read_text()) if file.exists() else None


def rows(table: str) -> list[Row]:
    return [json.loads(file.read_text()) for file in Path(os.environ["SHOP_DATA"], table).glob("*.json")]
