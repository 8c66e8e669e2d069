"""Features that every mixture of builds must serve. Each use also reads what all earlier ones have left."""

import re
import secrets
import time
from itertools import cycle
from typing import Any

from harness import NODES, PATIENCE_SECONDS, Answer, Checks, Cluster, http, order_of

HALL = {"rows": [{"name": "A", "seats": [str(seat) for seat in range(1, 65)]}]}


def outcome(answer: Answer) -> str:
    """The status of an order, or the name of a problem and its SKU."""
    if "type" not in answer.body:
        return str(answer.body.get("status"))
    return f"{answer.body['type'].split(':')[-1]} {answer.body.get('sku', '')}".strip()


class Features:
    def __init__(self, cluster: Cluster, checks: Checks, shop_key: str = "") -> None:
        self.cluster, self.checks, self.shop_key = cluster, checks, shop_key
        # The paid orders of the concert, as they were answered.
        self.tickets: list[dict[str, Any]] = []
        # By path, some fields that changes of orders have left.
        self.changed: dict[str, dict[str, object]] = {}

    def use(self, builds: str) -> None:
        self.concert_sells(builds)
        self.orders_change(builds)

    def send(self, node: int, listener: str, method: str, path: str, body: object = None, key: str = "") -> Answer:
        """Repeats a request for as long as the node asks for that."""
        credential = self.shop_key if listener == "api" else self.cluster.operator_key
        key, deadline = key or secrets.token_hex(8), time.monotonic() + PATIENCE_SECONDS
        while True:
            answer = http(method, self.cluster.url(node, listener) + path, body, credential, key)
            # In a batch, each order may ask for that.
            wait_ms = re.search(r'"retry_after_ms":(\d+)', answer.text)
            if not wait_ms or time.monotonic() > deadline:
                return answer
            time.sleep(int(wait_ms[1]) / 1000)

    def open_concert(self) -> None:
        plan = self.send(1, "admin", "POST", "/v1/plans", HALL).body["id"]
        skus = [{"sku": "concert", "kind": "sale", "per_buyer_limit": 1}, {"sku": "stalls", "sale": "concert", "plan": plan}]
        self.checks.that([self.send(1, "admin", "POST", "/v1/skus", sku).status for sku in skus] == [201, 201], "a concert goes on sale")

    def order_ticket(self, node: int, number: int, key: str = "ticket") -> Answer:
        order = {"buyer": f"fan-{number}", "lines": [{"sku": "stalls", "quantity": 1}], "reference": f"cart-{number}"}
        return self.send(node, "api", "POST", "/v1/orders", order, key)

    def has_ticket(self, node: int, number: int) -> bool:
        """Whether the node finds the order by id, key and reference, and refuses its buyer a second one."""
        ticket = self.tickets[number]
        found = [self.send(node, "api", "GET", f"/v1/orders/{ticket['id']}").body, self.order_ticket(node, number).body]
        found += self.send(node, "admin", "GET", f"/v1/orders?reference=cart-{number}").body["orders"]
        due = {"id": ticket["id"], "lines": ticket["lines"], "status": "confirmed"}
        due |= {"reference": f"cart-{number}", "payment": f"pay-{number}"}
        is_found = [{field: order.get(field) for field in due} for order in found] == [due] * 3
        return is_found and outcome(self.order_ticket(node, number, "second")) == "buyer-limit concert"

    def concert_sells(self, builds: str) -> None:
        """Each node holds one more seat, and the next node confirms it."""
        for node in NODES:
            number = len(self.tickets)
            confirm = f"/v1/orders/{self.order_ticket(node, number).body['id']}/confirm"
            self.tickets.append(self.send(NODES[node % len(NODES)], "api", "POST", confirm, {"payment": f"pay-{number}"}).body)
        seats, sold = {seat for ticket in self.tickets for seat in ticket["lines"][0]["seats"]}, len(self.tickets)
        wrong = [(node, number) for node in NODES for number in range(sold) if not self.has_ticket(node, number)]
        told = f"{builds}: {sold} paid orders have {len(seats)} seats; wrong by node and order: {wrong}"
        self.checks.that(len(seats) == sold and not wrong, told)

    def change_box(self, first: int) -> None:
        """Replaces orders and counts stock on a new SKU. The nodes take the steps in turn, from `first` on."""
        box, nodes = f"box-{secrets.token_hex(4)}", cycle(NODES[first - 1 :] + NODES[: first - 1])

        def ask(method: str, path: str, **body: object) -> Answer:
            return self.send(next(nodes), "admin", method, path, body or None)

        def order(seat: str, buyer: str = "ann", **fields: object) -> str:
            lines = [{"sku": box, "quantity": 1, "seats": [f"1-{seat}"]}]
            return str(ask("POST", "/v1/orders", buyer=buyer, lines=lines, **fields).body["id"])

        plan, picture, spare = (
            ask("POST", "/v1/plans", rows=[{"name": row, "seats": ["A", "B", "C"]}]).body["id"] for row in ("1", box, f"{box}-spare")
        )
        ask("POST", "/v1/skus", sku=box, plan=plan, picture=picture)
        ask("DELETE", f"/v1/plans/{spare}")
        ask("POST", f"/v1/skus/{box}/adjustments", block=["1-C"], reason="press")
        cart = order("A")
        paid = order("B", replaces=cart)
        ask("POST", f"/v1/orders/{paid}/confirm", payment=box)
        house = order("C", "bob", replaces=paid, confirm=True, house=True, restock=False)
        ask("POST", "/v1/skus", sku=f"{box}-programme", stock=5)
        counts = [ask("POST", f"/v1/skus/{box}-programme/adjustments", stock=stock, if_stock=5, reason="count") for stock in (7, 9)]
        refusals = [outcome(answer).split()[0] for answer in (counts[1], ask("POST", f"/v1/orders/{paid}/cancel"))]
        if refusals != ["stock-stale", "order-replaced"]:
            self.checks.that(False, f"a stale count and the cancel of a replaced order get {refusals}")
        self.changed |= {
            # Seat A is free again, B is written off, and C is sold.
            f"/v1/skus/{box}/audit": {"stock": 2, "held": 0, "confirmed": 1, "conserved": True},
            f"/v1/skus/{box}-programme/audit": {"stock": 7},
            f"/v1/skus/{box}": {"picture": picture},
            f"/v1/plans/{spare}": {"status": 404},
            f"/v1/orders/{cart}": {"status": "released", "replaced_by": paid},
            f"/v1/orders/{paid}": {"status": "cancelled", "payment": box, "replaces": cart, "replaced_by": house},
            f"/v1/orders/{house}": {"status": "confirmed", "buyer": "bob", "replaces": paid},
        }

    def orders_change(self, builds: str) -> None:
        """Each node takes each step of a change. Then every node shows all changes so far."""
        for node in NODES:
            self.change_box(node)
        self.chain_takes_late_payments()
        self.joined_calls_buy()
        self.remedies_work()
        self.remedies_are_safe()
        self.payments_have_records()
        wrong = [
            (node, path, now)
            for node in NODES
            for path, due in self.changed.items()
            if not due.items() <= (now := self.send(node, "admin", "GET", path).body).items()
        ]
        self.checks.that(not wrong, f"{builds}: {len(self.changed)} reads after changes; wrong: {wrong}")

    def chain_takes_late_payments(self) -> None:
        order = order_of("late-payer") | {"confirm": True}
        old = self.send(1, "api", "POST", "/v1/orders", order).body["id"]
        stale, new = (self.send(2, "api", "POST", "/v1/orders", order | {"replaces": old, "if_units": units}) for units in (2, 1))
        notices = [self.send(node, "api", "POST", f"/v1/orders/{old}/confirm", {"payment": f"late-{node}"}) for node in NODES]
        got = [outcome(stale), outcome(new), *(notice.body.get("refund_required") for notice in notices)]
        self.checks.that(got == ["order-stale", "confirmed", False, True, True], f"a replaced order keeps one late payment: {got}")
        self.changed[f"/v1/orders/{old}"] = {"status": "cancelled", "payment": "late-1", "replaced_by": new.body.get("id")}

    def joined_calls_buy(self) -> None:
        """Each node holds two orders in one request, and the next node confirms them in one."""
        for node in NODES:
            orders = [order_of("joiner") | {"idempotency_key": secrets.token_hex(8)} for _ in range(2)]
            held = self.send(node, "api", "POST", "/v1/orders/batch", {"orders": orders, "joined": True}).body["results"]
            confirms = [{"id": result["order"]["id"], "payment": f"joined-{node}"} for result in held]
            self.send(NODES[node % len(NODES)], "api", "POST", "/v1/orders/confirms", {"confirms": confirms})
            self.changed |= {f"/v1/orders/{paid['id']}": {"status": "confirmed", "payment": paid["payment"]} for paid in confirms}

    def remedies_work(self) -> None:
        """Imports, pauses and calls off a new SKU, by the commands of the program that has started last."""
        gig, export = f"gig-{secrets.token_hex(4)}", self.cluster.dir / "orders.csv"
        self.send(1, "admin", "POST", "/v1/skus", {"sku": gig, "stock": 5})
        export.write_text(f"Order,Status,Email,SKU,Quantity,Transaction ID\n1,paid,ann@example.com,{gig},2,pay-{gig}\n")
        self.cluster.run("order", "import", str(export), "--source", gig, "--stock", "left", "--apply")
        order = {"buyer": "bob", "lines": [{"sku": gig, "quantity": 1}], "confirm": True}
        self.send(2, "admin", "POST", f"/v1/skus/{gig}/pause")
        got = [outcome(self.send(2, "api", "POST", "/v1/orders", order))]
        self.send(3, "admin", "POST", f"/v1/skus/{gig}/resume")
        got.append(outcome(self.send(3, "api", "POST", "/v1/orders", order)))
        refunds = len(self.cluster.ask("sku", "call-off", gig, "--apply")["refunds"])
        self.checks.that(got == [f"closed {gig}", "confirmed"] and refunds == 2, f"in and after a pause: {got}; {refunds} refunds")
        self.changed[f"/v1/skus/{gig}/audit"] = {"stock": 7, "confirmed": 0, "conserved": True}

    def remedies_are_safe(self) -> None:
        """Changes an offer, takes an import back and reopens a call-off. The nodes take the steps in turn."""
        zoo, nodes = f"zoo-{secrets.token_hex(4)}", cycle(NODES)
        adult, child, gala = (f"{zoo}-{name}" for name in ("adult", "child", "gala"))

        def ask(method: str, path: str, **body: object) -> Any:
            return self.send(next(nodes), "admin", method, f"/v1/{path}", body or None).body

        def order(buyer: str, sku: str, **fields: object) -> str:
            return str(ask("POST", "orders", buyer=buyer, lines=[{"sku": sku, "quantity": 1}], **fields)["id"])

        ask("POST", "skus", sku=zoo, kind="sale")
        for sku in (adult, child):
            ask("POST", "skus", sku=sku, sale=zoo, stock=1)
        ask("PUT", f"skus/{zoo}/line", order="arrival")
        place = ask("POST", f"skus/{zoo}/line", buyer="ann", choices=[adult], tag="net")["id"]
        notice = ask("PUT", f"skus/{zoo}/line/notice", text="Few are left.")["notice"]
        offer = ask("GET", f"places/{place}?wait_ms=10000")["order"]["id"]
        changed = order("ann", child, replaces=offer)
        ask("POST", f"orders/{changed}/confirm", payment=zoo)
        ask("POST", "skus", sku=gala, stock=1)
        wrong = order("bob", gala, confirm=True, entered={"imported": {"source": zoo, "id": "1"}, "add_units": True})
        ask("POST", f"orders/{wrong}/take-back", cancelled_too=False)
        paid = order("cy", gala, confirm=True)
        ask("POST", f"skus/{gala}/call-off")
        ask("POST", f"orders/{paid}/cancel")
        ask("POST", f"orders/{paid}/confirm", payment=gala)
        # A node of 0.8.0 refuses that field, and a plain opening ends a call-off at its level.
        opened = ask("POST", f"skus/{gala}/open", **({"end_call_off": True} if ask("GET", "cluster")["level"] >= 16 else {}))
        self.checks.that(opened["state"] == "open", f"after the end of its call-off, a sale is {opened['state']}")
        refunds = [(row["order"], row["in_call_off"], row["payments"]) for row in ask("GET", f"skus/{gala}/refunds")["refunds"]]
        self.checks.that(refunds == [(paid, True, [gala])], f"a reopened call-off keeps its refund, with the late payment: {refunds}")
        self.changed |= {
            f"/v1/places/{place}": {"goods": child, "fate": "paid"},
            f"/v1/orders/{offer}": {"status": "released", "replaced_by": changed},
            f"/v1/skus/{zoo}/line": {"notice": notice},
            f"/v1/skus/{zoo}/line/tags": {"tagged": 1},
            f"/v1/orders/{wrong}": {"status": "cancelled", "taken_back": True},
            f"/v1/skus/{gala}/audit": {"stock": 1, "confirmed": 0, "conserved": True},
        }

    def payments_have_records(self) -> None:
        """Each node refuses the same payment for other units, with the same record."""
        order = self.send(1, "api", "POST", "/v1/orders", order_of("short-payer")).body["id"]
        confirm = f"/v1/orders/{order}/confirm"
        records = {self.send(node, "api", "POST", confirm, {"payment": "for-two", "if_units": 2}).body["refund"]["id"] for node in NODES}
        self.send(2, "api", "POST", confirm, {"payment": "for-one", "if_units": 1})
        self.checks.that(len(records) == 1, f"a refused payment has one record of a refund: {records}")
        self.changed[f"/v1/orders/{order}"] = {"status": "confirmed", "payment": "for-one"}
