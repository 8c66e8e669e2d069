"""The errors. The class says whether the request had an effect. All can be pickled, as queues of tasks need."""

from .models import Order, Problem

URN = "urn:holdfast:problem:"


class HoldfastError(Exception):
    """The base of all errors of this package."""

    request_id: str | None = None
    """Of the call's last response, if it got one. The node's log has it."""


class RefusedError(HoldfastError):
    """A definite refusal: no attempt of this request had an effect, and none will."""

    def __init__(self, problem: Problem) -> None:
        super().__init__(problem)
        self.request_id = problem.request_id
        self.problem = problem
        """What the node answered, with the fields of its type."""
        self.code = code_of(problem)
        """Such as `sold-out`. None if a proxy answered."""
        self.refund_required = problem.refund_required is True
        """Whether the payment of this confirm must go back to the buyer. Only for a shop that follows no records of refunds."""
        self.refund = problem.refund
        """The record of the refund that this confirm has made due. The feed has it too, unless it is `only_here`."""

    def __str__(self) -> str:
        return describe(self.problem)


class UnavailableError(HoldfastError):
    """No node could serve the request. No attempt had an effect, and none will. A later call may succeed."""

    def __init__(self, message: str, problem: Problem | None = None, retry_after: float | None = None) -> None:
        super().__init__(message)
        self.problem = problem
        """The problem that the last attempt got, if any."""
        self.code = code_of(problem) if problem else None
        """Its type, such as `rate-limited`."""
        self.retry_after = retry_after
        """The seconds that it asked to wait."""


class OutcomeUnknownError(HoldfastError):
    """The request may or may not have taken effect. Make the same call again, with the same idempotency key, to find out."""

    def __init__(self, message: str, idempotency_key: str | None = None, until_ms: int | None = None) -> None:
        super().__init__(message)
        self.idempotency_key = idempotency_key
        """The key of the request, if it has one."""
        self.until_ms = until_ms
        """Cluster time from which no attempt can take effect any more, if there is such a time."""


class ProtocolError(HoldfastError):
    """The answer is not one of Holdfast. A request that changes something may have taken effect."""

    def __init__(self, message: str, idempotency_key: str | None = None) -> None:
        super().__init__(message)
        self.idempotency_key = idempotency_key
        """The key of the request, if it has one."""

    def __str__(self) -> str:
        return f"The answer breaks the contract: {super().__str__()}"


class ShortHoldError(HoldfastError):
    """Deprecated: no call raises it. A hold that cannot last until a time is refused."""

    def __init__(self, order: Order) -> None:
        super().__init__(order)
        self.order = order
        """The order as it is now."""

    def __str__(self) -> str:
        return f"The hold lasts only until {self.order.expires_at}."


class UsageError(HoldfastError, ValueError):
    """The call itself is wrong. Nothing was sent."""


class ClosedError(UsageError, RuntimeError):
    """A call began after its client was closed. It is a RuntimeError, as in httpx."""


class ClusterChangedError(HoldfastError):
    """Another cluster serves the feed, as after a restore. Events that you have processed may be undone."""

    def __init__(self, cluster_id: str) -> None:
        super().__init__(cluster_id)
        self.cluster_id = cluster_id
        """The cluster that answers now."""

    def __str__(self) -> str:
        return f"The feed is now that of the cluster {self.cluster_id}. Compare your orders with it, then follow it anew."


class WebhookError(HoldfastError):
    """The webhook is forged, changed or too old."""


def code_of(problem: Problem) -> str | None:
    return problem.type.removeprefix(URN) if problem.type and problem.type.startswith(URN) else None


def describe(problem: Problem) -> str:
    return ": ".join(filter(None, [problem.title or problem.type, problem.detail]))
