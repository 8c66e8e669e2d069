"""A STAND-IN for your accounts. It believes the cookie `buyer`, and everybody without one is the same guest."""

import re
from typing import Annotated

from fastapi import Depends, Request


async def buyer_of(request: Request) -> str:
    name = request.cookies.get("buyer", "")
    return name if re.fullmatch(r"[A-Za-z0-9_-]{1,40}", name) else "guest"


Buyer = Annotated[str, Depends(buyer_of)]
