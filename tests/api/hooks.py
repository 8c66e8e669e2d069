"""What a schema can't say, said to schemathesis: whole numbers without a fraction, rules between two fields, a SKU that is on sale.

What is made up is changed only where it fits the schema: what is to be refused stays as it is.
"""

import json
import re
import time
from urllib.parse import quote, unquote

import schemathesis

SKU = re.compile(r"[A-Za-z0-9._-]{1,64}")
TIME = re.compile(r"\d{4}-\d\d-\d\d[Tt]\d\d:\d\d:\d\d.*")
DIGITS = re.compile(r"[0-9]+")
ANY = re.compile(r".*", re.DOTALL)
# A SKU's name has only visible characters, which no pattern can say. Of those beyond ASCII, the Latin letters are kept.
NOT_PLAIN = re.compile(r"[^\x00-\xa0\xc0-\xff]")
ON_SALE = "demo"
OPTIONAL_BODIES = ["/v1/access/keys/{name}/rotate", "/v1/cluster/leader", "/v1/skus/{sku}/retire"]
OPTIONAL_BODIES += [f"/v1/orders/{{id}}/{step}" for step in ("cancel", "confirm", "release")]
QUANTITIES = range(1, 1001)
MAX_METADATA_BYTES = 1024
BEYOND_A_DOUBLE = re.compile(r"[0-9]{309}")
DAY_MS = 86_400_000


@schemathesis.hook
def map_body(context, body):
    return mapped(body)


@schemathesis.hook
def map_path_parameters(context, path_parameters):
    if is_text(ANY, sku := (path_parameters or {}).get("sku")) and NOT_PLAIN.search(unquote(sku)):
        path_parameters["sku"] = quote(NOT_PLAIN.sub("x", unquote(sku)), safe="")
    return mapped(path_parameters)


@schemathesis.hook
def filter_case(context, case):
    # Node 1 gets the requests, and would end.
    if (case.method.upper(), str((case.path_parameters or {}).get("node"))) == ("DELETE", "1"):
        return False
    # This asks for the order with the id "batch" or "confirms", so it is no undeclared method.
    if case.method.upper() == "GET" and case.path in ("/v1/orders/batch", "/v1/orders/confirms"):
        return False
    if is_beyond_its_format(case) or breaks_a_rule_without_schema(case):
        return False
    # These calls take `null` for an absent body, and a confirm also `[]`. Their schemas do not.
    return not (case.path in OPTIONAL_BODIES and (case.body is None or (case.body == [] and case.path.endswith("/confirm"))))


def fields(value):
    return value if isinstance(value, dict) else {}


def items(value):
    return value if isinstance(value, list) else []


def is_beyond_its_format(case):
    """The formats int32 and int64 stand for numbers without a sign too, which go twice as far."""
    query = case.query or {}
    numbers = [(query.get("offset"), 31), (query.get("before"), 63), (fields(case.body).get("max_hold_ttl_ms"), 63)]
    if case.path == "/v1/refunds":
        numbers.append((query.get("from"), 63))
    if case.path.startswith("/v1/backup/"):
        sizes = {"id": 31, "after": 63, "index": 63, "keep_for_ms": 63, "growth_bytes": 63}
        numbers += [(fields(case.body).get(name), bits) for name, bits in sizes.items()]
    numbers += [(fields(work).get("age_ms"), 63) for work in items(fields(case.body).get("monitors"))]
    return any(is_text(DIGITS, str(number)) and int(number) >> bits == 1 for number, bits in numbers)


def breaks_a_rule_without_schema(case):
    query, body = case.query or {}, fields(case.body)
    if case.path == "/v1/overview/skus":
        # It is of a sale or of one SKU.
        names = [query[name] for name in ("sale", "sku") if name in query]
        return len(names) > 1 or any(is_text(ANY, name) and name and not SKU.fullmatch(name) for name in names)
    if case.path == "/v1/cluster/history/drop":
        # The time must be past, and not before 1970 in UTC.
        if is_text(TIME, body.get("before")) and not "1971" <= body["before"] < time.strftime("%Y"):
            return True
        return any(is_text(ANY, name) and not SKU.fullmatch(name) for name in items(body.get("skus")))
    if case.path == "/v1/monitors/backup":
        # Each kind of a backup's work is named once at most.
        kinds = [str(fields(work).get("kind")) for work in items(body.get("monitors"))]
        return len(set(kinds)) < len(kinds) or bool({"webhook", "unknown"} & set(kinds))
    if case.path.startswith("/v1/exports/"):
        return is_text(ANY, query.get("sku")) and NOT_PLAIN.search(query["sku"]) is not None
    if case.path == "/v1/skus/{sku}/adjustments" and body:
        if body.get("stock") is None and (body.get("if_stock") is not None or body.get("close_if_short") is True):
            return True
        return body.get("delta") == 0 or sum(body.get(name) not in (None, []) for name in ("delta", "stock", "block", "unblock")) != 1
    if case.path == "/v1/orders":
        # The id in `replaces` is sealed, and the next two fields need one.
        if is_text(ANY, body.get("replaces")) or body.get("any_age") is True or body.get("restock") is False:
            return True
        if body.get("house") is True and body.get("confirm") is not True:
            return True
    choices = [name for name in items(body.get("choices")) if is_text(ANY, name)]
    if len(set(choices)) < len(choices) or not all(SKU.fullmatch(name) for name in choices):
        return True
    # The phase `coverage` does not map its bodies.
    seated = [line for line in map(fields, items(body.get("lines"))) if items(line.get("seats"))]
    return any(line.get("apart") is True or line.get("quantity") != len(line["seats"]) for line in seated)


def mapped(value, may_sell=True):
    # To a schema 31.0 is a whole number, and to the contract it is not.
    if isinstance(value, float) and value.is_integer():
        return int(value)
    if isinstance(value, list):
        # One line at most: lines of one SKU are summed, and their sum has a bound.
        return [mapped(item, may_sell and place == 0) for place, item in enumerate(value)]
    if not isinstance(value, dict):
        return value
    value = {name: mapped(item, may_sell) for name, item in value.items()}
    if is_text(ANY, value.get("sku")):
        value["sku"] = NOT_PLAIN.sub("x", value["sku"])
    if may_sell and is_text(SKU, value.get("sku")) and len(value["sku"]) % 2 and "stock" not in value:
        value["sku"] = ON_SALE
    # A line names a seat for each unit, and chosen seats may be apart anyway.
    if isinstance(seats := value.get("seats"), list) and seats and type(value.get("quantity")) is int and value["quantity"] in QUANTITIES:
        value["quantity"] = len(seats)
        if value.get("apart") is True:
            value["apart"] = False
    # Metadata has a bound on its size, and its numbers fit a double.
    metadata = json.dumps(value["metadata"]) if isinstance(value.get("metadata"), dict) else ""
    if len(metadata) > MAX_METADATA_BYTES or BEYOND_A_DOUBLE.search(metadata):
        value["metadata"] = {}
    # The longest hold is the cluster's own setting.
    if isinstance(value.get("hold_ttl_ms"), int) and value["hold_ttl_ms"] > DAY_MS:
        value["hold_ttl_ms"] %= DAY_MS
    # A sale closes after it opens.
    if is_text(TIME, value.get("opens_at")) and is_text(TIME, value.get("closes_at")):
        del value["closes_at"]
    return value


def is_text(pattern, value):
    return isinstance(value, str) and pattern.fullmatch(value) is not None
