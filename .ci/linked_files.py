"""A preprocessor of mdBook: each file outside docs/ that the manual links to becomes a page under repository/.

So the pages keep their relative links, which work in a clone and on any host, and the site needs no address of the repository.
"""

import json
import os
import re
import sys
from pathlib import Path
from typing import Any

TOP = Path(__file__).resolve().parents[1]
# Code comes first, so that nothing in it counts as a link.
LINK = re.compile(r"^ *```.*?^ *```|`[^`\n]*`|\]\((?P<file>[^)#:\s]+)(?P<anchor>#[^)\s]*)?\)", re.MULTILINE | re.DOTALL)

Chapter = dict[str, Any]


def in_site(file: Path) -> Path:
    # mdBook makes the sidebar of it, and no page. The first page shows that sidebar.
    if file == Path("docs/SUMMARY.md"):
        return Path("README.md")
    if file.is_relative_to("docs"):
        return file.relative_to("docs")
    # Web servers hide names that begin with a dot.
    return Path("repository", *(part.lstrip(".") for part in f"{file}.md".split("/")))


def relink(text: str, page: Path, outside: list[Path]) -> str:
    """Points the links of a page into the site, and adds the files outside docs/ to the list. A dead link stays dead."""

    def moved(link: re.Match[str]) -> str:
        if not link["file"]:
            return link[0]
        file = Path(os.path.normpath(page.parent / link["file"]))
        if ".." in file.parts or not (TOP / file).exists():
            return link[0]
        if not file.is_relative_to("docs") and file not in outside:
            outside.append(file)
        return f"]({os.path.relpath(in_site(file), in_site(page).parent)}{link['anchor'] or ''})"

    return LINK.sub(moved, text)


def shown(file: Path, outside: list[Path]) -> str:
    path = TOP / file
    if file.suffix == ".md":
        return relink(path.read_text(), file, outside)
    text = "\n".join(sorted(os.listdir(path))) if path.is_dir() else path.read_text()
    return f"# `{file}`\n\n``````{file.suffix[1:] or 'text'}\n{text.rstrip()}\n``````\n"


def chapters(items: list[Any]) -> list[Chapter]:
    found = [item["Chapter"] for item in items if "Chapter" in item]
    return found + [inner for chapter in found for inner in chapters(chapter["sub_items"])]


def item(name: str, path: Path, content: str, number: list[int], inner: list[Chapter]) -> Chapter:
    places = {"path": str(path), "source_path": str(path), "parent_names": []}
    return {"Chapter": {"name": name, "content": content, "number": number, "sub_items": inner, **places}}


def main() -> None:
    _, book = json.load(sys.stdin)
    outside: list[Path] = []
    for chapter in chapters(book["items"]):
        chapter["content"] = relink(chapter["content"], Path("docs", chapter["path"]), outside)
    # The list grows meanwhile, by the links of the Markdown files in it.
    texts = {file: shown(file, outside) for file in outside}
    last = len(book["items"]) + 1
    pages = [item(str(file), in_site(file), texts[file], [last, at], []) for at, file in enumerate(sorted(texts), 1)]
    links = "".join(f"* [`{file}`]({in_site(file).relative_to('repository')})\n" for file in sorted(texts))
    book["items"].append(item("Linked files", Path("repository/index.md"), f"# Linked files of the repository\n\n{links}", [last], pages))
    json.dump(book, sys.stdout)


# With arguments, mdBook only asks whether a renderer is supported.
if __name__ == "__main__" and len(sys.argv) == 1:
    main()
