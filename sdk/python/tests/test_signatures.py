"""Tokens and webhooks against PyJWT and the library of Standard Webhooks, and puzzles."""

import base64
import hashlib
import json
import time
from datetime import UTC, datetime, timedelta
from typing import Any

import jwt
import pytest
import standardwebhooks
from holdfast import UsageError, WebhookError, models, sign_buyer_token, solve_puzzle, verify_webhook

OLD, NEW = (f"whsec_{base64.b64encode(bytes([byte]) * 32).decode()}" for byte in (1, 2))
EVENT = {"type": "sold-out", "sku": "größe", "index": 13, "position": 0, "at": "2026-11-20T12:00:00.000Z"}
BODY = json.dumps({"type": EVENT["type"], "timestamp": EVENT["at"], "data": EVENT}, ensure_ascii=False)


def signed(*secrets: str, age: int = 0) -> dict[str, str]:
    at = datetime.now(UTC) - timedelta(seconds=age)
    signatures = " ".join(standardwebhooks.Webhook(secret).sign("13-0", at, BODY) for secret in secrets)
    return {"Webhook-Id": "13-0", "Webhook-Timestamp": str(int(at.timestamp())), "Webhook-Signature": signatures}


def test_a_token_names_its_key_its_buyer_and_its_end() -> None:
    secret = "s3cret" * 6
    token = sign_buyer_token(f"shop-web.1.{secret}\n", buyer="a?>~", standing=0, presale="fans", sale="Größe 5", line_tag="net")
    assert jwt.get_unverified_header(token)["kid"] == "shop-web.1"
    claims = {"sub": "a?>~", "standing": 0, "presale": "fans", "presale_of": "Größe 5", "exp": pytest.approx(time.time() + 900, abs=60)}
    assert jwt.decode(token, secret, ["HS256"]) == claims | {"line_tag": "net"}


def test_no_token_is_signed_that_a_node_would_refuse() -> None:
    with pytest.raises(UsageError, match="^(?!.*s3cret)"):
        sign_buyer_token("s3cret", buyer="ann")
    wrong: list[dict[str, Any]] = [{"buyer": "a b"}, {"buyer": 17}, {"buyer": "ann", "expires_in": 31 * 86_400}]
    wrong += [{"buyer": "ann", "standing": standing} for standing in (1.5, True)]
    wrong += [{"buyer": "ann", "presale": presale, "sale": "drop"} for presale in ("", "our fans", ["fans"])]
    wrong += [{"buyer": "ann", "sale": "drop"}, *({"buyer": "ann", "presale": "fans", "sale": sale} for sale in (None, "", "ö" * 65, 5))]
    wrong += [{"buyer": "ann", "line_tag": tag} for tag in ("", "a b", "x" * 65, 5)]
    for claims in wrong:
        pytest.raises(UsageError, sign_buyer_token, "shop.1.s", **claims)


def test_a_webhook_is_verified_also_while_the_secret_changes() -> None:
    for webhook in (
        verify_webhook(BODY, signed(OLD, NEW), NEW),
        verify_webhook(BODY.encode(), signed(NEW), f"{OLD}\n{NEW}\n"),
        verify_webhook(BODY, signed(NEW, age=400), NEW, tolerance=600),
    ):
        assert (webhook.id, webhook.event) == ("13-0", models.EventSoldOut.from_json(EVENT))


def test_a_webhook_that_is_forged_changed_or_old_is_refused() -> None:
    changes = [{"Webhook-Id": "14-0"}, {"Webhook-Signature": ""}, {"Webhook-Signature": "v1, v1,ü v2"}]
    for headers in (signed(OLD), signed(NEW, age=400), signed(NEW, age=-400), {}, *(signed(NEW) | change for change in changes)):
        pytest.raises(WebhookError, verify_webhook, BODY, headers, NEW)
    pytest.raises(WebhookError, verify_webhook, f"{BODY} ", signed(NEW), NEW)
    pytest.raises(UsageError, verify_webhook, json.loads(BODY), signed(NEW), NEW)
    secrets: list[Any] = ["", "whsec_", None]
    for secret in secrets:
        pytest.raises(UsageError, verify_webhook, BODY, signed(NEW), secret)


def test_a_solution_gives_a_hash_that_begins_with_zeros() -> None:
    solution = solve_puzzle(models.Puzzle(challenge="xyz", bits=12))
    assert hashlib.sha256(f"xyz{solution}".encode()).hexdigest().startswith("000")
