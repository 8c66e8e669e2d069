"""Installs both packages outside the checkout, from a clone of its last commit or of a release, and with the manual's commands."""

import os
import shlex
import shutil
import sys
from pathlib import Path

from harness import TOP, blocks, run

HERE = Path(__file__).parent
PROGRAMS = ("tour.py", "tour.ts", "worker.py", "worker.ts", "burst.py", "burst.ts", "web_shop.py")


class Installed:
    """A project with both packages, and with the programs of this folder that use them."""

    def __init__(self, folder: Path, by_url: bool = False, commit: str = "", programs: tuple[str, ...] = PROGRAMS) -> None:
        self.dir = folder
        self.python = folder / "venv/bin/python"
        clone = folder / "clone"
        run("git", "clone", "--quiet", TOP, clone)
        if commit:
            run("git", "switch", "--quiet", "--detach", commit, cwd=clone)
        run(sys.executable, "-m", "venv", folder / "venv")
        (folder / "package.json").write_text('{"type": "module"}')
        from_clone, from_url = blocks("docs/shops.md", "Install the SDK")
        commands = from_url if by_url else from_clone
        self.shell(commands.replace("URL", clone.as_uri()).replace("CLONE", shlex.quote(str(clone))))
        shutil.rmtree(clone)

        for program in programs:
            shutil.copy(HERE / program, folder)
        # The programs are checked against the types that the package ships.
        types = Path(shutil.which("tsc") or "").parents[1] / "@types"
        options = ["--strict", "--target", "es2022", "--module", "nodenext", "--types", "node", "--typeRoots", types]
        run("tsc", *options, *folder.glob("*.ts"), cwd=folder)

    def shell(self, commands: str) -> str:
        settings = {"PIP_CONSTRAINT": str(TOP / ".ci/requirements.txt"), "npm_config_audit": "false"}
        return run("bash", "-ec", f". venv/bin/activate\n{commands}", cwd=self.dir, env=os.environ | settings)

    def commands(self, program: str) -> dict[str, list[str]]:
        return {"TypeScript": ["node", str(self.dir / f"{program}.js")], "Python": [str(self.python), str(self.dir / f"{program}.py")]}
