#!/usr/bin/env python3
"""How the console reads lists and times, on input that is easy to misread. Needs chromium and axe-core."""

import io
import json
from base64 import b64encode
from datetime import UTC, datetime, timedelta
from typing import Any
from zipfile import ZipFile
from zoneinfo import ZoneInfo

from harness import TOP, until
from office import act, await_preview, console, enter, field, give_file, heads, says, tick
from playwright.sync_api import Route, expect
from stage import Stage, serving, staged
from trade import under

# What each line becomes: `SKU=units`, with `?` if it has a note, `wrong` or `skipped`. `refused` stands for the whole list.
LISTS = {
    "41, 80\n\n42,120": "s-41=80 s-42=120",
    "Size;Units\n42,5;10\n43;1 200\n44;1.200.000\n45;12,00": "s-42-5=10 s-43=1200 s-44=1200000 s-45=12",
    "42,5;10\n43;1 200\n44;1.200.000": "s-42-5=10 s-43=1200 s-44=1200000",
    "c42; EU 42; 120": "c42=120",
    # A column may be a price.
    "EU 41\t80\t180,00": "refused",
    "EU 41;80;180": "refused",
    "EU 41, 80.00, 180": "refused",
    "EU 41;€180;80": "refused",
    "EU 41;180 CHF;80": "refused",
    "Adult;Stalls;45,00": "refused",
    "Child;20\nAdult;45,00": "refused",
    "Size;Price\n41;180": "refused",
    "a\tAdult, seated\t10\r\nb\tChild\t0\r\n": "a=10 b=0",
    "42 100\nEU 43": "wrong wrong",
    "42, 1,200": "refused",
    "41, 80\n42, 1,200": "s-41=80 wrong",
    "42,5,10": "refused",
    "M, 5\nm, 6\nL, 7": "wrong wrong s-l=7",
    "a, 1.5\nb, -3\nc, +4\nd, 1e3\ne, 1.2E+03\nf, 12 34\ng, 1000000000001\nh, ten": "wrong " * 8,
    'SKU,Title,Stock\na,"Say ""hi"", twice",1\nb,12" vinyl,2\nc,"two\nlines",3': "a=1 b=2 c=3",
    'SKU,Stock\na,"1,200"\nb,1,200\nc,"1,200.00"': "wrong wrong c=1200",
    "SKU,Stock,Title\na,1,200,Cap\nb,1,200,": "wrong wrong",
    "SKU,Stock,Title\na,1,200": "a=1?",
    "SKU,Quantity\na,0.000\nb,25.000\nc,1500.000": "a=0 b=25 c=1500",
    'SKU,Stock\n00417,1\n\'007,2\n="008",3\n4.01E+12,4\n#N/A,5\nMÃ¼tze,6\na\u200bb,7\n..,8': "00417=1 007=2 008=3" + " wrong" * 5,
    "SKU,Stock\nCafe\u0301,1\nCaf\u00e9,2": "wrong wrong",
    f"SKU,Stock\n{'ü' * 65},1": "wrong",
    "Stock list, May\nSKU;Stock\na;1\nSKU;Stock\nb;2": "a=1 b=2",
    "SKU;Stock\na;10\nb;20\nGesamtergebnis;30\nTotal units;30\n;30\nTotal Recall;7": "a=10 b=20 skipped skipped wrong Total Recall=7?",
    "SKU,Stock\na,\n,5": "wrong wrong",
    'SKU,Stock\n"cap","12': "refused",
    'SKU,Title,Stock\ns,Shirt,10\nm,",20\nl,",30': "refused",
    'SKU,Stock,Note\na,7,"Came late\nin 41,42,43"\nb,2,': "a=7? b=2",
    'SKU,Note,Stock\na,"in 41,42\nand 43,44",7\nb,,2': "a=7? b=2",
    'SKU,Stock,Note\na,1,"late\nb,2,"early"': "refused",
    'SKU,Stock,Note\na,1,"late\nb,,"early"': "refused",
    'SKU,Stock,Note\na,1,"\nb,2,"': "refused",
    'SKU,Title,Stock\na,"12 inch,1\nb,7",3': "refused",
    "SKU,Stock\na,1\nStock,SKU\n2,b": "refused",
    "SKU,Stock,Qty\na,1,2": "refused",
    "Artikel;Anzahl\na;1": "refused",
    "Handle,Title,Variant SKU,Variant Inventory Qty,Status\ncap,Cap,c1,7,archived\ncap,,c2,8,\nmug,Mug,m1,9,active": "skipped skipped m1=9",
    "source_code,sku,status,quantity\nx,kettle,1,12.0000\nx,recalled,0,40.0000": "kettle=12 skipped",
}
FIXTURES = TOP / "node/cli/src/sku/import/fixtures"


def read(stage: Stage, content: bytes) -> Any:
    return stage.call("POST", "/v1/previews/items", {"file": b64encode(content).decode(), "options": ["--prefix=s"]})


def no_list_is_misread(stage: Stage) -> None:
    def word(entry: Any) -> str:
        assert entry["note"] or entry["action"] == "new", entry
        return f"{entry['sku']}={entry['stock']}{'?' if entry['note'] else ''}" if entry["action"] == "new" else str(entry["action"])

    sheets = [read(stage, text.encode()) for text in LISTS]
    found = ["refused" if "problem" in sheet else " ".join(map(word, sheet["entries"])) for sheet in sheets]
    misread = {text: words for (text, wanted), words in zip(LISTS.items(), found, strict=True) if words != wanted.strip()}
    assert not misread, misread


def what_it_takes_from_a_shops_export_the_command_takes_too(stage: Stage) -> None:
    def taken(sheet: Any) -> dict[str, int]:
        return {entry["sku"]: entry["stock"] for entry in sheet["entries"] if entry["action"] == "new"}

    compared = 0
    for file in sorted(FIXTURES.glob("*.csv")):
        sheet = read(stage, file.read_bytes())
        try:
            plan = stage.ask("sku", "import", file, "--skip-wrong-lines")
        except RuntimeError as refusal:
            assert json.dumps(sheet["problem"], ensure_ascii=False)[1:] in str(refusal), (file.name, sheet, refusal)
            continue
        assert taken(sheet) == taken(plan), file.name
        compared += len(taken(sheet))
    assert compared >= 8, compared


def files_in_any_encoding(stage: Stage) -> None:
    page = console(stage, "new")
    tick(page, "Separate items")
    titles = page.locator("#preview tbody bdi")
    for encoding in ("utf-8", "utf-8-sig", "utf-16", "utf-16-be", "utf-16-le"):
        give_file(page, f"SKU\tTitle\tStock\r\nhat\tMütze 帽 {encoding}\t4\r\n".encode(encoding), f"{encoding}.csv")
        if encoding.endswith("e"):
            says(page, "name its encoding under “Encoding”")
            enter(page, {"Encoding": f"Unicode: UTF-16{encoding[-2:].upper()}"})
        expect(titles).to_have_text([f"Mütze 帽 {encoding}"])

    give_file(page, "Code;Ware;Zahl\nШАРФ-1;Шарф;1.200\n".encode("cp1251"), "old.csv")
    act(page, "Create the items")
    says(page, "choose the “Column of the units”")
    enter(page, {"Column of the SKUs": "Code", "Column of the titles": "Ware", "Column of the units": "Zahl"})
    enter(page, {"Decimal mark": "Comma: 1.000 is a thousand"})
    says(page, "It was read as windows-1251, which is a guess")
    enter(page, {"Encoding": "Cyrillic: windows-1251"})
    says(page, "1 item with 1,200 units")
    expect(titles).to_have_text(["Шарф"])
    stage.look(page, "sheets-legacy")
    enter(page, {"Decimal mark": "Point: 1,000 is a thousand"})
    says(page, "is not a whole number")

    give_file(page, b"SKU,Title,Stock\nSCHAL-GR\xc3\x9cN,Schal,40\nbecher,Caf\xe9,5\n", "mixed.csv")
    enter(page, {"Encoding": "Western European: windows-1252"})
    says(page, "is garbled by a wrong encoding")


def workbook(sheets: dict[str, list[list[str]]]) -> bytes:
    kinds, file = "http://schemas.openxmlformats.org/officeDocument/2006/relationships", io.BytesIO()

    def links(kind: str, *targets: str) -> str:
        each = (f'<Relationship Id="r{n}" Type="{kinds}/{kind}" Target="{target}"/>' for n, target in enumerate(targets))
        return f"<Relationships>{''.join(each)}</Relationships>"

    with ZipFile(file, "w") as parts:
        listed = "".join(f'<sheet name="{name}" sheetId="{n + 1}" r:id="r{n}"/>' for n, name in enumerate(sheets))
        parts.writestr("_rels/.rels", links("officeDocument", "xl/workbook.xml"))
        parts.writestr("xl/workbook.xml", f'<workbook xmlns:r="{kinds}"><sheets>{listed}</sheets></workbook>')
        parts.writestr("xl/_rels/workbook.xml.rels", links("worksheet", *(f"worksheets/{name}.xml" for name in sheets)))
        for name, rows in sheets.items():
            cells = ("".join(f'<c t="inlineStr"><is><t>{cell}</t></is></c>' for cell in row) for row in rows)
            data = "".join(f"<row>{row}</row>" for row in cells)
            parts.writestr(f"xl/worksheets/{name}.xml", f"<worksheet><sheetData>{data}</sheetData></worksheet>")
    return file.getvalue()


def the_sheet_of_a_workbook_is_chosen(stage: Stage) -> None:
    page = console(stage, "new")
    give_file(page, workbook({"Shoes": [["Size", "Units"], ["41", "5"]], "Caps": [["S", "7"], ["M", "8"]]}), "drop.xlsx")
    says(page, "Choose the sheet with the items under “Sheet”")
    for sheet, found in (("Shoes", "1 item with 5 units"), ("Caps", "2 items with 15 units")):
        enter(page, {"Sheet": sheet})
        says(page, found)


def no_message_names_an_option_of_the_command(stage: Stage) -> None:
    page = console(stage, "new")
    asked = 0
    for file in sorted(FIXTURES.glob("*.csv")):
        give_file(page, file.read_bytes(), file.name)
        if "under “Location”" in page.inner_text("form"):
            stage.look(page, "sheets-location")
            field(page, "Location").select_option(index=1)
            await_preview(page)
            asked += 1
        expect(page.locator("#preview")).to_be_visible()
        assert "--" not in page.inner_text("form"), file.name
    assert asked > 0
    stage.look(page, "sheets-shop")


def files_that_are_too_large_go_to_the_command_line(stage: Stage) -> None:
    def rows(count: int) -> bytes:
        return b"SKU,Title,Stock\n" + b"".join(b"%07d,Title,1\n" % number for number in range(count))

    page = console(stage, "new")
    give_file(page, b"PK\x03\x04rest", "book.xlsx")
    expect(page.locator(".upload .bad")).to_contain_text("workbook")
    for name, content, refusal in [("big.csv", b"a" * (4 * 2**20 + 1), "more than 4 MiB"), ("long.csv", rows(10_001), "10000 rows")]:
        give_file(page, content, name)
        says(page, refusal)
        says(page, "with “holdfast sku import”")
    give_file(page, rows(10_000), "full.csv")
    says(page, "10,000 items with 10,000 units")


def only_wrong_lines_that_were_shown_are_left_out(stage: Stage) -> None:
    page = console(stage, "new")
    tick(page, "Separate items")
    give_file(page, b"SKU,Stock\ngood,1\nbad,x\ndemo,5\nnewer,20\n")
    says(page, "2 items with 21 units. 2 wrong lines.")
    says(page, "This SKU exists already, and is not changed.")
    tick(page, "Leave out the wrong lines")
    tick(page, "At once")
    stage.call("POST", "/v1/skus", {"sku": "newer", "stock": 7})
    act(page, "Create the items")
    says(page, "The preview shows 3 wrong lines")
    tick(page, "Leave out the wrong lines")
    act(page, "Create the items")
    heads(page, "Sales")
    assert {sku["sku"]: sku["stock"] for sku in stage.call("GET", "/v1/skus")["skus"]} == {"demo": 10000, "good": 1, "newer": 7}


def a_late_answer_never_stands_for_a_newer_list(stage: Stage) -> None:
    held: list[Route] = []

    def next_request() -> Route:
        until("a request for a preview", lambda: held, pause=serving(page))
        return held.pop()

    page = console(stage, "new")
    page.route("**/v1/previews/items", lambda route: held.append(route))
    enter(page, {"Title": "Late", "Sizes or ticket kinds": "S, 1"})
    older = next_request()
    enter(page, {"Sizes or ticket kinds": "M, 2\nL, 3\nTotal, 5"})
    page.get_by_role("button", name="Create the sale").click()
    older.fallback()
    newer = next_request()
    expect(page.locator("#preview")).to_be_hidden()
    newer.fulfill(status=503, json={"type": "urn:holdfast:problem:overloaded", "detail": "This node is reading another file."})
    next_request().fallback()
    says(page, "The preview was not ready")
    says(page, "2 items with 5 units. 1 line left out.")
    act(page, "Create the sale")
    heads(page, "Late")
    assert under(stage, "late") == [("late-m", "M", 2), ("late-l", "L", 3)]


def skipped_and_repeated_hours_agree_with_zoneinfo(stage: Stage) -> None:
    def instants(wall: datetime, zone: str) -> list[int]:
        both = {wall.replace(tzinfo=ZoneInfo(zone), fold=fold).astimezone(UTC) for fold in (0, 1)}
        return sorted(int(at.timestamp()) * 1000 for at in both if at.astimezone(ZoneInfo(zone)).replace(tzinfo=None) == wall)

    days = {
        "Europe/Berlin": ["2024-03-31", "2024-10-27"],
        "America/Santiago": ["2024-04-07", "2024-09-08"],
        "Australia/Lord_Howe": ["2024-04-07", "2024-10-06"],
        "Pacific/Apia": ["2011-12-30"],
        "Asia/Kathmandu": ["2024-01-01"],
    }
    cases = [
        (datetime.fromisoformat(day) + timedelta(minutes=15 * step), zone) for zone in days for day in days[zone] for step in range(-8, 20)
    ]
    script = "async (all) => { const { instants } = await import('/console/ui/zones.js'); return all.map((one) => instants(...one)); }"
    found = console(stage).evaluate(script, [[f"{wall:%Y-%m-%dT%H:%M}", zone] for wall, zone in cases])
    assert found == [instants(*case) for case in cases]
    assert {len(each) for each in found} == {0, 1, 2}


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.play(
            no_list_is_misread,
            what_it_takes_from_a_shops_export_the_command_takes_too,
            files_in_any_encoding,
            the_sheet_of_a_workbook_is_chosen,
            no_message_names_an_option_of_the_command,
            files_that_are_too_large_go_to_the_command_line,
            only_wrong_lines_that_were_shown_are_left_out,
            a_late_answer_never_stands_for_a_newer_list,
            skipped_and_repeated_hours_agree_with_zoneinfo,
        )
