"""What the scripts of the console share: opening it, and using it as a person does."""

import csv
import io
from collections.abc import Callable
from urllib.parse import quote

from playwright.sync_api import Locator, Page, Route, expect
from stage import Stage, press


def console(stage: Stage, view: str = "", key: str = "", node: int = 1) -> Page:
    """A new visitor at the address of a view, signed in if there is a key."""
    page = stage.page()
    page.goto(f"{stage.url(node, 'admin')}/console#/{view}")
    if key:
        sign_in(page, key)
        expect(page.get_by_role("button", name="Sign out")).to_be_visible()
    return page


def sign_in(page: Page, key: str) -> None:
    expect(page.get_by_label("Key", exact=True)).to_be_focused()
    page.keyboard.insert_text(key)
    page.keyboard.press("Enter")


def visit(page: Page, *parts: str) -> None:
    """Types an address."""
    page.goto(f"{page.url.split('#')[0]}#/{'/'.join(quote(part, safe='') for part in parts)}")


def in_reach(page: Page) -> Locator:
    """The dialog if one is open, otherwise the page."""
    return page.locator("dialog[open], body:not(:has(dialog[open]))")


def act(page: Page, *buttons: str) -> None:
    """Presses buttons, each when the preview of the form is ready."""
    for name in buttons:
        await_preview(page)
        press(in_reach(page).get_by_role("button", name=name, exact=True))


def follow(page: Page, name: str) -> None:
    press(page.get_by_role("link", name=name, exact=True).last)


def field(page: Page, label: str) -> Locator:
    scope = in_reach(page)
    return scope.get_by_label(label, exact=True).or_(scope.get_by_label(f"{label} (optional)", exact=True))


def enter(page: Page, values: dict[str, str]) -> None:
    """Fills in fields by their labels. Of a list it chooses the option with this value or text."""
    for label, value in values.items():
        control = field(page, label).filter(visible=True)
        if control.evaluate("control => control.matches('select')"):
            control.select_option(value)
        else:
            control.fill(value)


def stop(page: Page, sku: str, way: str, button: str = "Stop sale") -> None:
    """Pauses or closes it."""
    act(page, f"{button}: {sku}", f"{way}…", f"{way} the sale")


def confirm_call_off(page: Page, name: str, noun: str = "sale") -> None:
    enter(page, {f"Name of the {noun}": name})
    act(page, "Cancel all its orders")


def tick(page: Page, label: str) -> None:
    field(page, label).check()


def give_file(page: Page, content: bytes, name: str = "list.csv", label: str = "Or choose a file") -> None:
    """Chooses a file, also in place of another, and waits until the node has read it."""
    field(page, label).set_input_files({"name": name, "mimeType": "application/octet-stream", "buffer": content})
    expect(page.locator("form")).to_contain_text(name)
    await_preview(page)


def await_preview(page: Page) -> None:
    expect(page.locator("[data-busy]")).to_have_count(0)


def says(page: Page, text: str) -> None:
    expect(in_reach(page)).to_contain_text(text, use_inner_text=True)


def heads(page: Page, text: str) -> None:
    expect(page.locator("h1")).to_have_text(text)


def downloaded(page: Page, button: str = "Download the CSV file") -> str:
    with page.expect_download() as download:
        act(page, button)
    return download.value.path().read_bytes().decode()


def exported(page: Page, separator: str = ",") -> list[dict[str, str]]:
    text = downloaded(page)
    assert text.startswith("\ufeff"), "Excel needs the byte-order mark"
    return list(csv.DictReader(io.StringIO(text[1:], newline=""), delimiter=separator))


def agrees_with_command(stage: Stage, row: dict[str, str], sku: str) -> bool:
    """Whether `holdfast order export` has this row."""
    [zone] = [heading.removeprefix("created in ") for heading in row if heading.startswith("created in ")]
    text = stage.run("order", "export", "--sku", sku, "--time-zone", zone)
    return any(list(other.items()) == list(row.items()) for other in csv.DictReader(io.StringIO(text.removeprefix("\ufeff"), newline="")))


def lose_the_answer(route: Route) -> None:
    """The node does what is asked, and the page never hears of it."""
    route.fetch()
    route.abort()


def changes_only(handle: Callable[[Route], None]) -> Callable[[Route], None]:
    return lambda route: route.fallback() if route.request.method == "GET" else handle(route)
