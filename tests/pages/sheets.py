#!/usr/bin/env python3
"""How the console reads lists and times, and writes CSV, on input that is easy to misread. Needs chromium and axe-core."""

import csv
import io
import itertools
from datetime import UTC, datetime, timedelta
from typing import Any
from zoneinfo import ZoneInfo

from harness import TOP
from office import act, console, enter, field, give_file, heads, says, tick
from playwright.sync_api import Page, expect
from stage import Stage, staged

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
    "42, 1,200": "wrong",
    "41, 80\n42, 1,200": "s-41=80 wrong",
    "42,5,10": "wrong",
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
    "Stock list, May\nSKU;Stock\na;1\nSKU;Stock\nb;2": "skipped a=1 skipped b=2",
    "SKU;Stock\na;10\nb;20\nGesamtergebnis;30\nTotal units;30\n;30\nTotal Recall;7": "a=10 b=20 skipped skipped skipped Total Recall=7?",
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
READ = """async (texts) => {
    const { readSheet } = await import("/console/sheet/read.js");
    return texts.map((text) => readSheet(text, { prefix: "s", mayLackUnits: false }));
}"""


def read(page: Page, texts: list[str]) -> list[Any]:
    return list(page.evaluate(READ, texts))


def no_list_is_misread(stage: Stage) -> None:
    def word(entry: Any) -> str:
        assert entry["note"] or entry["action"] == "new", entry
        return f"{entry['sku']}={entry['units']}{'?' if entry['note'] else ''}" if entry["action"] == "new" else str(entry["action"])

    sheets = read(console(stage), list(LISTS))
    found = ["refused" if sheet["problem"] else " ".join(map(word, sheet["entries"])) for sheet in sheets]
    misread = {text: words for (text, wanted), words in zip(LISTS.items(), found, strict=True) if words != wanted.strip()}
    assert not misread, misread


def what_it_takes_from_a_shops_export_the_command_takes_too(stage: Stage) -> None:
    files = sorted((TOP / "node/cli/src/sku/import/fixtures").glob("*.csv"))
    compared = 0
    for file, sheet in zip(files, read(console(stage), [file.read_text() for file in files]), strict=True):
        taken = {entry["sku"]: entry["units"] for entry in sheet["entries"] if entry["action"] == "new" and not sheet["problem"]}
        try:
            plan = stage.ask("sku", "import", file, "--skip-wrong-lines")
        except RuntimeError as refusal:
            assert "--location" in str(refusal), refusal
            continue
        by_command = {entry["sku"]: entry["stock"] for entry in plan["entries"] if entry["action"] == "new"}
        assert taken.items() <= by_command.items(), (file.name, taken, by_command)
        compared += len(taken)
    assert compared >= 8, compared


def files_in_any_encoding_and_up_to_one_mebibyte(stage: Stage) -> None:
    page = console(stage, "new")
    tick(page, "Separate items")
    titles = page.locator("#preview tbody bdi")
    for encoding in ("utf-8", "utf-8-sig", "utf-16", "utf-16-be", "utf-16-le"):
        give_file(page, f"SKU\tTitle\tStock\r\nhat\tMütze 帽 {encoding}\t4\r\n".encode(encoding), f"{encoding}.csv")
        expect(titles).to_have_text([f"Mütze 帽 {encoding}"])

    give_file(page, "Code;Ware;Zahl\nШАРФ-1;Шарф;1.200\n".encode("cp1251"), "old.csv")
    act(page, "Create the items")
    says(page, "Choose one, or save the file")
    enter(page, {"This file is not Unicode. Which of these reads right?": "Cyrillic: ШАРФ-1, Шарф"})
    says(page, "Choose the column that has the units")
    enter(page, {"SKUs are in": "Code", "Titles are in": "Ware", "Units are in": "Zahl"})
    enter(page, {"How does the list write one thousand?": "1.000"})
    says(page, "1 item with 1,200 units")
    stage.look(page, "sheets-legacy")
    enter(page, {"How does the list write one thousand?": "1,000"})
    says(page, "is not a whole number")

    give_file(page, b"SKU,Title,Stock\nSCHAL-GR\xc3\x9cN,Schal,40\nbecher,Caf\xe9,5\n", "mixed.csv")
    field(page, "This file is not Unicode. Which of these reads right?").select_option("windows-1252")
    says(page, "is garbled by a wrong encoding")
    for name, content, refusal in [
        ("book.xlsx", b"PK\x03\x04rest", "This is a workbook"),
        ("big.csv", b"a" * (2**20 + 1), "more than 1 MiB"),
    ]:
        give_file(page, content, name)
        says(page, refusal)
    give_file(page, b"SKU,Title,Stock\n" + b"".join(b"%07d,Title,1\n" % number for number in range(65535)), "full.csv")
    says(page, "65,535 items with 65,535 units")

    give_file(page, b"SKU,Stock\ngood,1\nbad,x\ndemo,5\n")
    tick(page, "Leave out the wrong lines")
    tick(page, "At once")
    act(page, "Create the items")
    says(page, "The preview shows 2 wrong lines")
    tick(page, "Leave out the wrong lines")
    act(page, "Create the items")
    heads(page, "Sales")
    assert {sku["sku"]: sku["stock"] for sku in stage.call("GET", "/v1/skus")["skus"]} == {"demo": 10000, "good": 1}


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


def no_reader_finds_a_formula(stage: Stage) -> None:
    texts = ["".join(letters) for letters in itertools.product('a=-,;|\t\n" ', repeat=4)]
    script = "async (all) => { const { csvRow } = await import('/console/sheet/write.js'); return all.map((text) => csvRow([text], ',')); }"
    page = console(stage)
    for line in page.evaluate(script, texts):
        for separator, is_quoted in itertools.product(",;\t|", (True, False)):
            rows = csv.reader(
                io.StringIO(line, newline=""), delimiter=separator, quoting=csv.QUOTE_MINIMAL if is_quoted else csv.QUOTE_NONE
            )
            cells = itertools.chain(*rows)
            assert not any(cell.lstrip().startswith(("=", "-")) for cell in cells), (line, separator)
    plain = ["tee-m", "a@b", "Tee - M", "x=1"]
    assert page.evaluate(script, plain) == [f'"{text}"\r\n' for text in plain]


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.play(
            no_list_is_misread,
            what_it_takes_from_a_shops_export_the_command_takes_too,
            files_in_any_encoding_and_up_to_one_mebibyte,
            skipped_and_repeated_hours_agree_with_zoneinfo,
            no_reader_finds_a_formula,
        )
