"""Builds both packages, and installs them outside the checkout as a user does."""

import shutil
import sys
from pathlib import Path

from harness import TOP, run

HERE = Path(__file__).parent


class Installed:
    """A folder with both packages, and with the programs of this folder that use them."""

    def __init__(self, folder: Path) -> None:
        self.dir = folder
        self.python = folder / "venv/bin/python"
        source = folder / "source"
        # A copy, because packing writes into its folder.
        shutil.copytree(TOP / "sdk", source / "sdk", ignore=shutil.ignore_patterns("node_modules", "dist", "__pycache__"))
        for licence in TOP.glob("LICENSE-*"):
            shutil.copy(licence, source)

        run("npm", "pack", "--pack-destination", folder, cwd=source / "sdk/typescript")
        (folder / "package.json").write_text('{"type": "module"}')
        run("npm", "install", "--offline", "--no-audit", "--no-fund", *folder.glob("*.tgz"), cwd=folder)

        pip = [sys.executable, "-m", "pip", "--disable-pip-version-check"]
        run(*pip, "wheel", "--no-deps", "--no-build-isolation", "--wheel-dir", folder, source / "sdk/python")
        run(sys.executable, "-m", "venv", "--without-pip", folder / "venv")
        run(*pip, "--python", self.python, "install", "--no-compile", "--constraint", TOP / ".ci/requirements.txt", *folder.glob("*.whl"))
        shutil.rmtree(source)

        for program in ("tour.py", "tour.ts", "worker.py", "worker.ts"):
            shutil.copy(HERE / program, folder)
        # The programs are checked against the types that the package ships.
        types = Path(shutil.which("tsc") or "").parents[1] / "@types"
        options = ["--strict", "--target", "es2022", "--module", "nodenext", "--types", "node", "--typeRoots", types]
        run("tsc", *options, "tour.ts", "worker.ts", cwd=folder)

    def commands(self, program: str) -> dict[str, list[str]]:
        return {"TypeScript": ["node", str(self.dir / f"{program}.js")], "Python": [str(self.python), str(self.dir / f"{program}.py")]}
