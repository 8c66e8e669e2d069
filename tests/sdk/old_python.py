#!/usr/bin/env python3
"""Programs for the Python SDK of a release pass `mypy --strict` with today's SDK.

The programs are the release's own in this folder, and one that is made from its source. That one reads and writes each field of `params`,
reads and builds each class of `models`, and calls each method of both clients, always with the types of the release.
"""

import argparse
import ast
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

from harness import TOP, Checks, run

PACKAGE = "sdk/python/src/holdfast"
# Release 0.8.0, whose three calls for returns and adjustments needed no idempotency key. The changelog has that step.
KEYLESS = "f3c44ea"
HEAD = """import builtins
from collections.abc import *
from datetime import datetime
from types import EllipsisType
from typing import *
from holdfast import *
"""


def source(commit: str, path: str) -> str:
    return run("git", "show", f"{commit}:{path}", cwd=TOP)


def classes(commit: str, module: str) -> list[ast.ClassDef]:
    return [each for each in ast.parse(source(commit, f"{PACKAGE}/{module}.py")).body if isinstance(each, ast.ClassDef)]


def fields(commit: str, module: str) -> Iterator[tuple[str, dict[str, tuple[str, bool]]]]:
    """For each field of each class its type, and whether it is required. The module's own names become qualified."""
    own = "|".join(re.findall(r"(?m)^(?: *class )?(_?[A-Z]\w*)[(:]", source(commit, f"{PACKAGE}/{module}.py")))
    for each in classes(commit, module):
        found = {}
        for field in each.body:
            if isinstance(field, ast.AnnAssign):
                hint, optional = re.subn(r"^NotRequired\[(.*)\]$", r"\1", ast.unparse(field.annotation))
                found[ast.unparse(field.target)] = re.sub(rf"(?<![.'])\b({own})\b", rf"{module}.\1", hint), not (optional or field.value)
        yield f"{module}.{each.name}", found


def uses_of_fields(commit: str) -> Iterator[str]:
    for module in ("params", "models"):
        for name, found in fields(commit, module):
            for field, (hint, _) in found.items():
                body = f"it[{field!r}] = value; return it[{field!r}]" if module == "params" else f"return it.{field}"
                yield f"def _(it: {name}, value: {hint}) -> {hint}: {body}"
            required = {field: hint for field, (hint, is_required) in found.items() if is_required}
            given, passed = (", ".join(form.format(*pair) for pair in required.items()) for form in ("{}: {}", "{0}={0}"))
            yield f"def _({given}) -> {name}: return {name}({passed})"


def uses_of_methods(commit: str, folder: str, client: str) -> Iterator[str]:
    has_plain = bool(run("git", "ls-tree", commit, f"{PACKAGE}/{folder}/plain.py", cwd=TOP))
    modules = ["client", "orders", "skus", "lines", "plans", *["plain"] * has_plain]
    for group in (each for module in modules for each in classes(commit, f"{folder}/{module}")):
        owner = "it" if group.name == client else f"it.{group.name.removeprefix('Async').lower()}"
        for method in group.body:
            if isinstance(method, ast.FunctionDef | ast.AsyncFunctionDef) and method.returns and not method.name.startswith("_"):
                arguments, result = method.args, ast.unparse(method.returns)
                passed = [each.arg for each in arguments.args[1:]] + [f"{each.arg}={each.arg}" for each in arguments.kwonlyargs]
                passed += [f"**{arguments.kwarg.arg}"] if arguments.kwarg else []
                # Without defaults, which may be private names.
                arguments.defaults, arguments.kw_defaults = [], [None] * len(arguments.kwonlyargs)
                given = ast.unparse(arguments).replace("self", f"it: {client}", 1)
                waits = isinstance(method, ast.AsyncFunctionDef) and not result.startswith("AsyncIterator")
                yield f"async def _({given}) -> {result}: return {'await ' * waits}{owner}.{method.name}({', '.join(passed)})"


def write_programs(commit: str, folder: Path) -> int:
    """Returns the number of uses in the program that is made from the source."""
    uses = [*uses_of_fields(commit), *uses_of_methods(commit, "_sync", "Holdfast"), *uses_of_methods(commit, "_async", "AsyncHoldfast")]
    numbered = (use.replace("def _(", f"def use_{number}(", 1) for number, use in enumerate(uses))
    head = HEAD
    if any("_arguments." in use for use in uses):
        # The methods' keywords must be those of the release, and not today's.
        (folder / "_arguments.py").write_text(source(commit, f"{PACKAGE}/_arguments.py").replace("from . import", "from holdfast import"))
        head += "import _arguments"
    (folder / "uses.py").write_text("\n".join([head, *numbered]))
    # HEAD makes this script look like a program.
    paths = "tests/sdk/*.py", ":!tests/sdk/old_python.py"
    for found in run("git", "grep", "--files-with-matches", "^from holdfast import", commit, "--", *paths, cwd=TOP).split():
        (folder / Path(found).name).write_text(run("git", "show", found, cwd=TOP))
    return len(uses)


def todays_package(commit: str, folder: Path) -> Path:
    """Copies it, and takes back exactly what the changelog tells the users of that release to change."""
    shutil.copytree(TOP / PACKAGE, folder / "holdfast")
    if commit.startswith(KEYLESS):
        changed = 0
        for file in (folder / f"holdfast/{kind}/{module}.py" for kind in ("_sync", "_async") for module in ("orders", "skus")):
            text, count = re.subn(r"idempotency_key: str(?=[,\n])", "idempotency_key: str | None = None", file.read_text())
            file.write_text(text)
            changed += count
        assert changed == 2 * 3, f"{changed} methods of both clients need a key"
    return folder


def main() -> None:
    parser, checks = argparse.ArgumentParser(description=__doc__), Checks()
    parser.add_argument("commits", nargs="+", help="of the releases")
    with TemporaryDirectory(prefix="holdfast-") as temporary:
        for commit in parser.parse_args().commits:
            (folder := Path(temporary, commit)).mkdir()
            uses, programs = write_programs(commit, folder), sorted(path.name for path in folder.glob("*.py"))
            command = [sys.executable, "-m", "mypy", "--strict", "--follow-imports=silent", "--pretty", "--cache-dir=../cache", *programs]
            package = todays_package(commit, Path(temporary, f"for-{commit}"))
            code = subprocess.run(command, cwd=folder, env=os.environ | {"MYPYPATH": str(package)}, check=False).returncode
            checks.that(code == 0, f"{commit}: {', '.join(programs)}; uses.py has {uses} uses")
    checks.end()


if __name__ == "__main__":
    main()
