#!/usr/bin/env python3
"""Programs written against the TypeScript SDK of a release pass `tsc --strict` with today's.

They are the release's own programs, and one that is made from its declarations: it passes each type to today's SDK and takes it from there.
"""

import argparse
import re
import shutil
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

from harness import TOP, Checks, run

PROGRAMS = ("tests/sdk", "examples/shop/src")
# Release 0.8.0, whose three calls for returns and adjustments needed no idempotency key. The changelog has that step.
KEYLESS = "f3c44ea"
# Responses may gain members of a union, such as event types and statuses. Classes with private fields are compared by their public ones.
HEAD = """import type * as Old from "./sdk/typescript/dist/index.js";
import type * as New from "holdfast-sdk";
type Shape<T> = T extends string ? string
  : T extends Promise<infer Value> ? Promise<Shape<Value>>
  : T extends AsyncGenerator<infer Value> ? AsyncGenerator<Shape<Value>>
  : T extends AsyncIterable<unknown> ? Pick<T, keyof T & ("lastId" | "clusterId")>
  : T extends (...given: infer Given) => infer Result ? (...given: Given) => Shape<Result>
  : T extends new (...given: infer Given) => infer Made ? new (...given: Given) => Shape<Made>
  : T extends object ? { [Name in keyof T]: Shape<T[Name]> }
  : T;
type Known<T, Before> = [Before] extends [{ type: infer Type }] ? Extract<T, { type: Type }> : T;
export const exported = (now: Shape<typeof New>): Shape<typeof Old> => now;
"""


def use_of_every_type(dist: Path) -> str:
    declarations = "".join(file.read_text() for file in dist.glob("*.d.ts"))
    public = (dist / "index.d.ts").read_text() + (dist / "types.d.ts").read_text()
    lines = [HEAD]
    # A class may extend a generated one of the same name.
    for kind, name in sorted(set(re.findall(r"^export (interface|type|declare class) (\w+)", declarations, re.MULTILINE))):
        if re.search(rf"[{{,] (type )?{name}\b(?=[^;]* from )|^export \w+ {name}\b", public, re.MULTILINE):
            lines.append(f"export const take{name} = (now: Shape<Known<New.{name}, Old.{name}>>): Shape<Old.{name}> => now;")
            if kind != "declare class":
                lines.append(f"export const pass{name} = (old: Old.{name}): New.{name} => old;")
    return "\n".join(lines)


def edit(file: Path, pattern: str, replacement: str, times: int) -> None:
    text, count = re.subn(pattern, replacement, file.read_text())
    assert count == times, f"{file} has {pattern} {count} times"
    file.write_text(text)


def allow_announced_changes(old: Path, new: Path) -> None:
    """Takes back the required keys. A shop's callback gets records, whose reasons have gained a member like any response."""
    for name, times in (("orders", 2), ("skus", 1)):
        edit(new / f"{name}.d.ts", "options: WithKey", "options?: Partial<WithKey>", times)
    edit(old / "types.d.ts", r"export type RefundReason =\s*\|?", 'export type RefundReason = "exchange" | ', 1)


def complaints(folder: Path) -> str:
    types = Path(shutil.which("tsc") or "").parents[1] / "@types"
    files = [file.relative_to(folder) for place in PROGRAMS for file in (folder / place).rglob("*.ts")]
    options = ["--noEmit", "--strict", "--target", "es2022", "--module", "nodenext", "--types", "node", "--typeRoots", types]
    done = subprocess.run(["tsc", *map(str, [*options, *files]), "every.ts"], cwd=folder, capture_output=True, text=True, check=False)
    return f"{done.stdout}{done.stderr}exit code {done.returncode}" if done.returncode else ""


def main() -> None:
    parser, checks = argparse.ArgumentParser(description=__doc__), Checks()
    parser.add_argument("commits", nargs="+", help="of the releases")
    commits = parser.parse_args().commits
    with TemporaryDirectory(prefix="holdfast-") as name:
        top = Path(name)
        package = top / "node_modules/holdfast-sdk"
        run("tsc", "--project", TOP / "sdk/typescript", "--outDir", package / "dist")
        shutil.copy(TOP / "sdk/typescript/package.json", package)
        (top / "package.json").write_text('{"type": "module"}')
        for commit in commits:
            run("git", "archive", f"--output={top}/release.tar", commit, "sdk/typescript", *PROGRAMS, cwd=TOP)
            (top / commit).mkdir()
            run("tar", "-xf", top / "release.tar", "-C", top / commit)
            run("tsc", "--project", top / commit / "sdk/typescript")
            dist = top / commit / "sdk/typescript/dist"
            if commit.startswith(KEYLESS):
                allow_announced_changes(dist, package / "dist")
            program = use_of_every_type(dist)
            (top / commit / "every.ts").write_text(program)
            found = complaints(top / commit)
            checks.that(not found, f"the programs of {commit}, and {program.count('const take')} of its types {found}")
        types = package / "dist/types.d.ts"
        types.write_text(types.read_text().replace("    created_at: ", "    created_at?: "))
        checks.that("every.ts" in complaints(top / commits[-1]), "a field that is planted as optional is found")
    checks.end()


if __name__ == "__main__":
    main()
