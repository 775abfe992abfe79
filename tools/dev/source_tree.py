#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Lists the files of the project, one per line. The list includes untracked files and needs no git history."""
import os
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def project_files() -> list[str]:
    """Returns sorted paths relative to ROOT, without the files that .gitignore excludes."""
    if (ROOT / ".git").exists():
        git = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                             cwd=ROOT, capture_output=True, text=True)
        if git.returncode == 0:
            return sorted({path for path in git.stdout.split("\0") if (ROOT / path).is_file()})
    found: list[str] = []
    for folder, folders, files in os.walk(ROOT):
        folders[:] = [name for name in folders if not is_ignored(Path(folder, name))]
        found += [os.path.relpath(Path(folder, name), ROOT) for name in files]
    return sorted(found)


def configured_build() -> Path:
    """Returns the first build folder of `tools/check` that is configured, or else that of the preset test."""
    folders = [ROOT / "build" / preset for preset in ("test", "quick", "sanitize")]
    return next((folder for folder in folders if folder.is_dir()), folders[0])


def is_ignored(folder: Path) -> bool:
    at_top = folder.parent == ROOT
    return folder.name == "__pycache__" or at_top and (
        folder.name in (".git", ".cache", "build") or folder.name.startswith("build-"))


if __name__ == "__main__":
    print("\n".join(project_files()))
