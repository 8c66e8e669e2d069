"""The trial's shop: Vendure and its cluster, and whether they agree."""

import secrets
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any
from urllib.parse import quote

from harness import Checks, Cluster, call, until
from vendure import Server, Session, postgresql

PRODUCTS = ["socks", "drop", "last", "shoe-42", "shoe-43", "tee", "cap-s", "cap-m"]
SOCKS, DROP, LAST, SHOE_42, SHOE_43, TEE, CAP_S, CAP_M = range(1, len(PRODUCTS) + 1)
PLACED = ("PaymentSettled", "PaymentAuthorized", "Modifying", "ArrangingAdditionalPayment")
PAYMENT = "id state amount transactionId refunds { state total }"
ORDER = f"id code state customer {{ id }} lines {{ id quantity productVariant {{ sku }} }} payments {{ {PAYMENT} }}"


class Shop:
    def __init__(self, cluster: Cluster, checks: Checks) -> None:
        self.cluster, self.that = cluster, checks.that
        self.key = cluster.ask_for_keys()
        self.faults = cluster.dir / "shop/faults"
        self.faults.mkdir()
        self.charges = cluster.dir / "shop/charges"
        self.charges.mkdir()
        password = secrets.token_hex(8)
        self.settings = {"api": cluster.urls("api"), "key": self.key, "password": password, "products": PRODUCTS}
        self.settings |= {"socket": str(postgresql(cluster))}
        self.server = Server(cluster, self.settings | {"port": cluster.base_port}, "new")
        self.admin = Session(self.server, "admin-api")
        self.admin.do(f'login(username: "superadmin", password: "{password}")')

    def guest(self, name: str, units: dict[int, int]) -> Session:
        return Session(self.server).fill(units, name)

    def variant(self, name: str, fields: str) -> int:
        """A new product with one variant."""
        names = f'languageCode: en, name: "{name}"'
        product = self.admin.ask(
            f'mutation {{ createProduct(input: {{ translations: [{{ {names}, slug: "{name}", description: "" }}] }}) {{ id }} }}'
        )
        variant = f'productId: {product["id"]}, sku: "{name}", price: 10000, translations: [{{ {names} }}], {fields}'
        return int(self.admin.ask(f"mutation {{ createProductVariants(input: [{{ {variant} }}]) {{ id }} }}")[0]["id"])

    def offer(self, sku: str, stock: int, *settings: object) -> int:
        """Steps 2 and 3 of the manual. Returns the variant."""
        self.cluster.run("sku", "create", sku, "--stock", stock, *settings)
        return self.variant(sku, f'trackInventory: FALSE, customFields: {{ holdfastSku: "{sku}" }}')

    def soon(self, what: str, holds: Callable[[], object]) -> None:
        with suppress(TimeoutError):
            until(what, holds, lambda _: time.sleep(0.3))
        self.that(bool(holds()), what)

    def read(self, path: str, listener: str = "api") -> Any:
        found: dict[str, Any] = {}

        def is_read() -> bool:
            found.update(call(f"{self.cluster.url(self.cluster.up()[0], listener)}/v1/{path}", credential=self.cluster.operator_key))
            return True

        until(path, is_read)
        return found

    def units(self, sku: str) -> tuple[int, int]:
        """Available and held."""
        stock = self.read(f"skus/{sku}/availability?consistency=linearizable")
        return stock["available"], stock["held"]

    def reaches(self, sku: str, available: int, held: int, what: str) -> None:
        with suppress(TimeoutError):
            until(what, lambda: self.units(sku) == (available, held), lambda _: time.sleep(0.2))
        self.that(self.units(sku) == (available, held), what)

    def level(self, variant: int) -> str:
        return str(Session(self.server).ask(f"{{ product(id: {variant}) {{ variants {{ stockLevel }} }} }}")["variants"][0]["stockLevel"])

    def orders(self, codes: list[str] | None = None) -> list[Any]:
        options = {"take": 1000} | ({} if codes is None else {"filter": {"code": {"in": codes}}})
        return list(self.admin.ask(f"query ($o: OrderListOptions) {{ orders(options: $o) {{ items {{ {ORDER} }} }} }}", o=options)["items"])

    def order(self, code: str) -> Any:
        return self.orders([code])[0]

    def notes(self, order: Any) -> list[str]:
        history = 'history(options: { filter: { type: { eq: "ORDER_NOTE" } } }) { items { data } }'
        return [item["data"]["note"] for item in self.admin.ask(f"{{ order(id: {order['id']}) {{ {history} }} }}")["history"]["items"]]

    def holdfast_orders(self) -> Iterator[Any]:
        page = self.read("orders?limit=1000", "admin")
        yield from page["orders"]
        while page.get("next"):
            page = self.read(f"orders?limit=1000&cursor={quote(page['next'])}", "admin")
            yield from page["orders"]

    def unit_differences(self, orders: list[Any], statuses: tuple[str, ...], codes: list[str] | None = None) -> list[str]:
        """A paid order has the same buyer and units in both systems, and no other has any. `codes` limits Holdfast's side."""
        theirs: Counter[Any] = Counter()
        for order in self.holdfast_orders():
            is_exchange = order["status"] == "confirmed" and order.get("replaces")
            code = order.get("payment") or (order["reference"] if is_exchange else None)
            if order["status"] in statuses and (codes is None or code in codes):
                theirs.update((code, order["buyer"], line["sku"], line["quantity"]) for line in order["lines"])
        ours: Counter[Any] = Counter()
        for order in orders:
            if order["state"] in PLACED:
                lines = [(line["productVariant"]["sku"], line["quantity"]) for line in order["lines"] if line["quantity"]]
                ours.update((order["code"], f"vendure-{order['customer']['id']}", *line) for line in lines if line[0] != "socks")
        return [*(f"only Vendure: {x}" for x in ours - theirs), *(f"only Holdfast: {x}" for x in theirs - ours)]

    def has_units(self, code: str) -> bool:
        order = self.order(code)
        return order["state"] in PLACED and not self.unit_differences([order], ("confirmed",), [code])

    def differences(self) -> list[str]:
        """The units agree, nothing is held, and only a paid order keeps its buyer's money."""
        orders = self.orders()
        payments = [(order, payment) for order in orders if order["state"] != "PaymentSettled" for payment in order["payments"]]
        kept = [order for order, payment in payments if payment["refunds"] != [{"state": "Settled", "total": payment["amount"]}]]
        return [*(f"not refunded once: {order}" for order in kept), *self.unit_differences(orders, ("held", "confirmed"))]

    def agree(self) -> None:
        with suppress(TimeoutError):
            until("agreement", lambda: not self.differences(), lambda _: time.sleep(1))
        differences = self.differences()
        self.that(not differences, f"both systems agree on all {len(self.orders())} orders {differences or ''}")
