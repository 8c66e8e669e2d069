"""Fails if a script under tests/ is run by none of `run`, `long` and `measure`.

A script counts as run if one of them names its path, or if Rust code of tests/ or a script that is run imports it or names its file.
Comments and docstrings do not count.
"""

import ast
import re
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[1]
KINDS = {".py", ".sh", ".js", ".mjs", ".ts", ".lua", ".sql", ".c"}
COMMENT = re.compile(r"^\s*(#|//|--\s).*", re.MULTILINE)

Files = dict[Path, str]


def code(path: Path, text: str) -> str:
    """What a file can name another one with. An import becomes the name of its file."""
    if path.suffix == ".rs" and path.is_relative_to("tests/bench"):
        # The benchmarks name the scripts of wrk without their ending.
        return re.sub(r'"([\w-]+)"', r"\1.lua", COMMENT.sub("", text))
    if path.suffix != ".py":
        return COMMENT.sub("", text)
    nodes = list(ast.walk(ast.parse(text)))
    docstrings = [node.value for node in nodes if isinstance(node, ast.Expr)]
    modules = [alias.name for node in nodes if isinstance(node, ast.Import) for alias in node.names]
    modules += [node.module for node in nodes if isinstance(node, ast.ImportFrom) and node.module]
    strings = [str(node.value) for node in nodes if isinstance(node, ast.Constant) and node not in docstrings]
    return " ".join([*strings, *(f"{module}.py" for module in modules)])


def unrun(ci: str, files: Files) -> list[Path]:
    words = {path: set(re.findall(r"[\w.-]+", code(path, text))) for path, text in files.items()}
    named = set(re.findall(r"[\w./-]+", COMMENT.sub("", ci)))
    reached = {path for path in files if path.suffix == ".rs" or str(path) in named}
    while more := {path for path in files.keys() - reached if any(path.name in words[user] for user in reached)}:
        reached |= more
    return sorted(files.keys() - reached)


def a_planted_script_is_found() -> None:
    texts = {"run.py": '"""Not lost.py."""\nimport library', "library.py": 'run("load.lua")', "load.lua": ""}
    texts |= {"lost.py": "import own", "own.py": ""}
    found = unrun("# tests/lost.py\npython3 tests/run.py", {Path("tests", name): text for name, text in texts.items()})
    assert found == [Path("tests/lost.py"), Path("tests/own.py")], found


def main() -> None:
    a_planted_script_is_found()
    paths = [path for path in (TOP / "tests").rglob("*") if path.suffix in KINDS | {".rs"}]
    # A test reads its fixtures as it likes, and the two workspaces in tests/ may hold a build.
    files = {path.relative_to(TOP): path.read_text() for path in paths if not {"fixtures", "target"} & set(path.relative_to(TOP).parts)}
    lost = unrun("".join((TOP / ".ci" / name).read_text() for name in ("run", "long", "measure")), files)
    for path in lost:
        print(f"{path} is run by none of .ci/run, .ci/long and .ci/measure")
    sys.exit(1 if lost else 0)


if __name__ == "__main__":
    main()
