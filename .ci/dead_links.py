"""Fails if a page of the site in the given folder links to a file or an anchor that the site lacks. Other hosts are not asked."""

import os
import sys
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit


class Page(HTMLParser):
    def __init__(self, html: str = "") -> None:
        super().__init__()
        self.links: set[str] = set()
        self.anchors = {""}
        self.feed(html)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.links |= {value for name, value in attrs if value and name in ("href", "src") and tag != "base"}
        self.anchors |= {value for name, value in attrs if value and name == "id"}


def dead(site: dict[Path, Page]) -> list[str]:
    found = []
    for path, page in sorted(site.items()):
        for link in sorted(page.links):
            url = urlsplit(link)
            target = Path(os.path.normpath(path.parent / unquote(url.path))) if url.path else path
            if not url.scheme and (target not in site or unquote(url.fragment) not in site[target].anchors):
                found.append(f"{path}: {link}")
    return found


def planted_links_are_found() -> None:
    links = "".join(f'<a href="{link}">' for link in ("../b.html#here", "../b.html#gone", "../../b.html", "https://example.org"))
    found = dead({Path("in/a.html"): Page(links), Path("b.html"): Page('<h1 id="here">')})
    assert found == ["in/a.html: ../../b.html", "in/a.html: ../b.html#gone"], found


def main() -> None:
    planted_links_are_found()
    top = Path(sys.argv[1])
    files = [path for path in top.rglob("*") if path.is_file()]
    site = {path.relative_to(top): Page(path.read_text() if path.suffix == ".html" else "") for path in files}
    found = dead(site)
    print(*found, f"{len(found)} of {sum(len(page.links) for page in site.values())} links are dead.", sep="\n")
    sys.exit(1 if found or not site else 0)


if __name__ == "__main__":
    main()
