"""Signs the tokens with which buyers call Holdfast themselves."""

import base64
import hmac
import json
import re
import time

from ._checks import visible, whole, within
from ._errors import UsageError
from ._limits import MAX_SKU_BYTES, MAX_TOKEN_SECONDS


def sign_buyer_token(
    shop_key: str,
    *,
    buyer: str,
    expires_in: float = 900,
    standing: int | None = None,
    presale: str | None = None,
    sale: str | None = None,
    line_tag: str | None = None,
) -> str:
    """A buyer's token. Call it on your server only: a shop's key can sign for every buyer.

    Args:
        buyer: Your id of the buyer, as in an order.
        expires_in: Seconds, at most 30 days.
        standing: How far you trust the account, for SKUs that ask for a standing.
        presale: The name of a presale in which the buyer may order.
        sale: Required with `presale`: the SKU that has this presale, or `*` for every presale of that name.
        line_tag: The tag of the buyer's places in lines, such as a keyed hash of her network. She can read it in her token.
    """
    parts = re.fullmatch(r"([!-~]+\.[0-9]+)\.([^.\s]+)", str(shop_key).strip())
    if not parts:
        raise UsageError("This is not a shop's key, which looks like shop-web.1.SECRET.")
    claims = {"sub": visible("buyer", buyer), "exp": int(time.time() + within("expires_in", expires_in, 1, MAX_TOKEN_SECONDS))}
    if standing is not None:
        claims["standing"] = whole("standing", standing, 0, 2**32 - 1)
    if presale is not None:
        # A node would take the token, and it would entitle to nothing.
        if not isinstance(presale, str) or not re.fullmatch("[A-Za-z0-9._-]{1,64}", presale):
            raise UsageError("presale must be a name of 1 to 64 letters, digits, dots, underscores and hyphens.")
        if sale is None:
            raise UsageError('presale needs sale: the name of its SKU, or "*" for every presale of that name.')
        claims["presale"] = presale
    if sale is not None:
        if presale is None or not isinstance(sale, str) or not 1 <= len(sale.encode(errors="replace")) <= MAX_SKU_BYTES:
            raise UsageError("sale must be the name of a SKU, and needs presale.")
        claims["presale_of"] = sale
    if line_tag is not None:
        if not isinstance(line_tag, str) or not re.fullmatch("[!-~]{1,64}", line_tag):
            raise UsageError("line_tag must be a text of 1 to 64 visible ASCII characters.")
        claims["line_tag"] = line_tag
    head = {"alg": "HS256", "typ": "JWT", "kid": parts[1]}
    signed = ".".join(_base64_url(json.dumps(part, separators=(",", ":")).encode()) for part in (head, claims))
    return f"{signed}.{_base64_url(hmac.digest(parts[2].encode(), signed.encode(), 'sha256'))}"


def _base64_url(content: bytes) -> str:
    return base64.urlsafe_b64encode(content).rstrip(b"=").decode()
