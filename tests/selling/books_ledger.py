"""The payment provider and the shop's database of books.py, in one file of SQLite that the script and the shop's process share.

The provider knows nothing of Holdfast, so its books are the independent judge. Both have the calls of the FastAPI example's stand-ins.
"""

import json
import sqlite3
import threading
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal, NamedTuple

# A refund to a closed card is accepted, and fails later.
Means = Literal["card", "closed card", "cash"]
TABLES = """
PRAGMA journal_mode = WAL;
PRAGMA synchronous = OFF;
CREATE TABLE IF NOT EXISTS payments (id TEXT PRIMARY KEY, buyer, order_id, lines, cents, means, taken_back);
CREATE TABLE IF NOT EXISTS refunds (key TEXT PRIMARY KEY, payment, cents, state);
CREATE INDEX IF NOT EXISTS by_payment ON refunds (payment);
CREATE TABLE IF NOT EXISTS shop (name, id, row, PRIMARY KEY (name, id));
"""
LEFT = "payments.cents - (SELECT coalesce(sum(cents), 0) FROM refunds WHERE payment = payments.id AND state = 'paid')"
# Each change is one statement, so a kill or the other process cannot come between its read and its write.
REFUND = f"""
INSERT OR IGNORE INTO refunds SELECT ?1, id, ?3, CASE
    WHEN taken_back IS NOT NULL THEN 'disputed' WHEN means = 'cash' OR ?3 > {LEFT} THEN 'too much'
    WHEN means = 'closed card' THEN 'pending' ELSE 'paid' END
FROM payments WHERE id = ?2
"""


@dataclass(frozen=True)
class Payment:
    id: str
    # The shop's notes: the order of its checkout, and the priced lines.
    order: str
    lines: list[Any]
    cents: int
    is_disputed: bool
    failed_refunds: list[str]


class Refund(NamedTuple):
    buyer: str
    cents: int
    state: str
    is_of_disputed: bool


class Ledger:
    """Threads may share it."""

    def __init__(self, path: Path) -> None:
        self.connection = sqlite3.connect(path, timeout=60, isolation_level=None, check_same_thread=False)
        self.connection.executescript(TABLES)
        self.lock = threading.Lock()

    def sql(self, statement: str, *values: object) -> list[Any]:
        with self.lock:
            return self.connection.execute(statement, values).fetchall()

    # What the shop calls at its provider.

    def payment(self, payment_id: str) -> Payment:
        [(order, lines, cents, taken_back)] = self.sql("SELECT order_id, lines, cents, taken_back FROM payments WHERE id = ?", payment_id)
        failed = [key for (key,) in self.sql("SELECT key FROM refunds WHERE payment = ? AND state = 'failed'", payment_id)]
        return Payment(payment_id, order, json.loads(lines), cents, taken_back is not None, failed)

    def refund(self, payment_id: str, cents: int, *, idempotency_key: str) -> str | None:
        """Returns why it is refused, if it is."""
        self.sql(REFUND, idempotency_key, payment_id, cents)
        [(payment, amount, state)] = self.sql("SELECT payment, cents, state FROM refunds WHERE key = ?", idempotency_key)
        assert (payment, amount) == (payment_id, cents), f"{idempotency_key} is the key of two refunds"
        return state if state in ("disputed", "too much") else None

    def left_of(self, payment_id: str) -> int:
        return int(self.sql(f"SELECT {LEFT} FROM payments WHERE id = ?", payment_id)[0][0])

    # What buyers and their banks do.

    def charge(self, payment_id: str, buyer: str, order: str, lines: list[Any], cents: int, means: Means) -> None:
        self.sql("INSERT INTO payments VALUES (?, ?, ?, ?, ?, ?, NULL)", payment_id, buyer, order, json.dumps(lines), cents, means)

    def dispute(self, payment_id: str) -> None:
        """The bank takes back all that the buyer has not got yet."""
        self.sql(f"UPDATE payments SET taken_back = {LEFT} WHERE id = ? AND taken_back IS NULL", payment_id)

    def fail_pending(self) -> set[str]:
        """Returns the payments whose refunds have failed."""
        self.sql("UPDATE refunds SET state = 'failed' WHERE state = 'pending'")
        return {payment for (payment,) in self.sql("SELECT payment FROM refunds WHERE state = 'failed'")}

    # What the judge reads.

    def kept(self) -> dict[str, int]:
        """What the shop has of each buyer's money."""
        return dict(self.sql(f"SELECT buyer, sum({LEFT} - coalesce(taken_back, 0)) FROM payments GROUP BY buyer"))

    def refunds(self) -> dict[str, Refund]:
        rows = self.sql("SELECT key, buyer, refunds.cents, state, taken_back IS NOT NULL FROM refunds JOIN payments ON payment = id")
        return {key: Refund(*rest) for key, *rest in rows}

    # The shop's database.

    def insert(self, table: str, row_id: str, row: object) -> None:
        self.sql("INSERT OR IGNORE INTO shop VALUES (?, ?, ?)", table, row_id, json.dumps(row))

    def put(self, table: str, row_id: str, row: object) -> None:
        self.sql("REPLACE INTO shop VALUES (?, ?, ?)", table, row_id, json.dumps(row))

    def get(self, table: str, row_id: str) -> Any:
        return next((json.loads(row) for (row,) in self.sql("SELECT row FROM shop WHERE name = ? AND id = ?", table, row_id)), None)

    def rows(self, table: str) -> dict[str, Any]:
        return {row_id: json.loads(row) for row_id, row in self.sql("SELECT id, row FROM shop WHERE name = ?", table)}
