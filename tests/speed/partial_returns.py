"""A partial return costs the same however many its order has had: 500 of one order take at most 15 times the processor time of 50."""

import statistics

from caller import Caller
from harness import SKU, Checks, Cluster, arguments, running

FEW, MANY, MOST_RATIO = 50, 500, 15
UNITS, CENTS = 1000, 700


def seconds(cluster: Cluster, shop: Caller, returns: int, has_amounts: bool) -> float:
    """The nodes' time for so many returns of one order. The clock is coarse, so few returns are measured for several orders."""
    paid = {"paid": {"amount": UNITS * CENTS, "lines": [{"sku": SKU, "quantity": UNITS, "amount": UNITS * CENTS}]}} if has_amounts else {}
    orders = [shop.call("/v1/orders", {"buyer": "ann", "lines": [{"sku": SKU, "quantity": UNITS}]})["id"] for _ in range(MANY // returns)]
    for order in orders:
        shop.call(f"/v1/orders/{order}/confirm", {"payment": f"pay-{order}", **paid})
    began = cluster.processor_seconds()
    for order in orders:
        for _ in range(returns):
            record = shop.call(f"/v1/orders/{order}/cancel", {"lines": [{"sku": SKU, "quantity": 1}]})["refund"]
            assert record.get("amount") == (CENTS if has_amounts else None), record
    return (cluster.processor_seconds() - began) / len(orders)


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--rounds", type=int, default=5)
    args = parser.parse_args()
    # With one node, the time of replication does not hide that of the reads.
    with running(args.holdfast, args.base_port, access_secret=True, members=(1,)) as cluster:
        shop = Caller.shop(cluster, cluster.ask_for_keys())
        for what, has_amounts in (("without amounts", False), ("with amounts", True)):
            times = [[seconds(cluster, shop, returns, has_amounts) for returns in (FEW, MANY)] for _ in range(args.rounds)]
            few, many = map(statistics.median, zip(*times, strict=True))
            told = f"{what}: {MANY} returns take {many:.2f} s and {FEW} take {few:.3f} s: {many / few:.1f} times, at most {MOST_RATIO}"
            checks.that(many <= MOST_RATIO * few, told)
    checks.end()


if __name__ == "__main__":
    main()
