import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Annotated

from fastapi import Depends, FastAPI, Request
from holdfast import AsyncHoldfast


@asynccontextmanager
async def lifespan(app: FastAPI) -> AsyncIterator[None]:
    """Each worker has one client. Pass this to `FastAPI`, and give a route a parameter of the type `Client`."""
    async with AsyncHoldfast(os.environ["HOLDFAST_API"], key=os.environ["HOLDFAST_KEY"]) as app.state.holdfast:
        yield


async def client(request: Request) -> AsyncHoldfast:
    holdfast: AsyncHoldfast = request.app.state.holdfast
    return holdfast


Client = Annotated[AsyncHoldfast, Depends(client)]
