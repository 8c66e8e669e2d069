"""Whether a proxy may have sent a copy of an attempt to another node, where it can still succeed."""

import math

from ._errors import code_of
from ._reply import Reply
from .models import Problem

# Conflicts that a copy meets too, because orders and places never return to an earlier state.
LASTING = {"hold-expired", "order-state", "more-than-left", "order-erased", "order-replaced", "place-state", "older-member"}


def was_delivered_once(reply: Reply) -> bool:
    """A proxy drops one of a node's two hop-by-hop headers. A shop's mock of a node sends neither."""
    headers = reply.headers
    if headers.get("holdfast-delivery") == "once":
        return True
    if "server" in headers or "via" in headers:
        return False
    return "holdfast-delivery" not in headers or (headers.get("keep-alive") == "direct" and "connection" in headers)


def may_hide_copy(problem: Problem, reply: Reply) -> bool:
    """Only a problem that depends on the node or the moment can, and not one of the request alone."""
    status = problem.status or 0
    if not reply.until_ms or was_delivered_once(reply):
        return False
    if status == 429 or status >= 500:
        return True
    return status in (404, 409, 412) if reply.until_ms == math.inf else status == 409 and not _is_lasting(problem)


def refuses_every_copy(problem: Problem) -> bool:
    """Whether the request itself is wrong, so that an attempt without an answer had no effect either. Attempts differ in their headers."""
    return code_of(problem) == "malformed" and not (problem.pointer or "").startswith("header/")


def _is_lasting(problem: Problem) -> bool:
    """A held or expired order can still be paid. Then a copy could cancel or replace it."""
    code = code_of(problem)
    return code in LASTING and problem.order_status != "held" and (code != "hold-expired" or problem.refund_required is True)
