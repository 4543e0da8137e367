"""A web shop: it tells journeyd what customers do, and does what the journeys of ../../shop.yaml ask for.

journeyctl journey publish proto/clients/shop.yaml
python shop.py          # with journeyd, fastapi and uvicorn installed; then open http://127.0.0.1:8000/docs
"""

import asyncio
import os
import signal
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import UTC, datetime, timedelta

import uvicorn
from fastapi import FastAPI, Request
from fastapi.responses import JSONResponse
from pydantic import BaseModel, Field

from journeyd import AsyncClient, Effect, FailForGood, InvalidArgumentError, JourneydError, RejectedError

client = AsyncClient(
    os.environ.get("JOURNEYD_ADDRESS", "127.0.0.1:7701"),
    token=os.environ.get("JOURNEYD_TOKEN"),
    ca_file=os.environ.get("JOURNEYD_CA_FILE"),
    source="shop",
    retry_for=5,  # A customer waits.
)
worker = client.worker("shop")

# In place of your database and your mail provider. Both go by the effect's id: an effect may come again.
stock = {"tent": 3, "stove": 10}
reservations: dict[str, datetime] = {}
mails: dict[str, dict[str, str]] = {}


@worker.queue("warehouse")
async def reserve(effect: Effect) -> dict[str, datetime]:
    if effect.id not in reservations:
        sku, quantity = effect.input["sku"], effect.input["quantity"]
        if stock.get(sku, 0) < quantity:
            raise FailForGood(f"too few of {sku}")
        stock[sku] -= quantity
        reservations[effect.id] = datetime.now(UTC) + timedelta(days=2)
    return {"ships_at": reservations[effect.id]}


@worker.message("email")
async def send_mail(effect: Effect) -> None:
    if "email" not in effect.traits:
        raise FailForGood("the customer has no address")
    mails[effect.id] = {"to": effect.traits["email"], **effect.rendered}


@asynccontextmanager
async def lifespan(_: FastAPI) -> AsyncIterator[None]:
    async def work() -> None:
        try:
            await worker.run()
        except JourneydError:
            signal.raise_signal(signal.SIGTERM)  # Its token is refused, say: take no orders that nobody works on.
            raise

    async with client:
        working = asyncio.create_task(work())
        yield
        worker.stop()
        await working


app = FastAPI(title="Corner shop", lifespan=lifespan)


@app.exception_handler(JourneydError)
async def refused(_: Request, error: JourneydError) -> JSONResponse:
    is_theirs = isinstance(error, RejectedError | InvalidArgumentError)
    return JSONResponse({"reason": error.reason}, 422 if is_theirs else 503)


class Profile(BaseModel):
    name: str
    email: str


class Item(BaseModel):
    sku: str


class Order(Item):
    order_id: int = Field(ge=0, lt=2**63)
    quantity: int = Field(ge=1)


# A real shop takes the customer from its session, not from the path.
@app.post("/customers/{customer_id}/profile")
async def set_profile(customer_id: str, profile: Profile) -> dict[str, str]:
    result = await client.identify(customer_id, profile.model_dump())
    return {"status": result.status}


@app.post("/customers/{customer_id}/cart")
async def add_to_cart(customer_id: str, item: Item) -> dict[str, str]:
    result = await client.track(customer_id, "shop_cart_added", item.model_dump())
    return {"status": result.status}


@app.post("/customers/{customer_id}/orders")
async def place_order(customer_id: str, order: Order) -> dict[str, str]:
    # With an id of the order's, a second click is a duplicate.
    result = await client.track(customer_id, "shop_ordered", order.model_dump(), id=f"order-{order.order_id}")
    return {"status": result.status}


@app.get("/mails")
async def list_mails() -> list[dict[str, str]]:
    return list(mails.values())


if __name__ == "__main__":
    uvicorn.run(app, port=int(os.environ.get("PORT", 8000)))
