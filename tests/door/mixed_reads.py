"""Orders a second behind nginx when 1 % of the requests are reads, divided by those without reads."""

import nginx
from cluster import HOST, Checks, running
from load import BUYERS, Round, compare, load_arguments, order, prepare, wrk

READ_EVERY = 100


def read(buyer: str) -> str:
    """A list, which the fast path does not serve."""
    return f"GET /v1/orders?buyer={buyer}&limit=1 HTTP/1.1\r\nHost: {HOST}\r\nX-Number: \f\r\n\r\n\f"


def main() -> None:
    args, checks = load_arguments(__doc__, rounds=10).parse_args(), Checks()
    with running(args.holdfast, args.base_port) as cluster, nginx.in_front_of(cluster, cluster.run("deploy", "nginx")) as port:
        alone = prepare(cluster.folder / "alone", map(order, BUYERS))
        mixed = prepare(cluster.folder / "mixed", (order(buyer) if n % READ_EVERY else read(buyer) for n, buyer in enumerate(BUYERS)))

        def orders_among_reads() -> Round:
            result = wrk(port, mixed, args.seconds)
            return result._replace(per_second=result.per_second * (1 - 1 / READ_EVERY))

        wrk(port, alone, 1)
        compare(checks, "with reads ÷ alone", 0.98, args.rounds, orders_among_reads, lambda: wrk(port, alone, args.seconds))
    checks.end()


if __name__ == "__main__":
    main()
