"""Reads the lists in .ci/mutation: the classes that delete, acknowledge or prove, by area, and their tests."""
import sys
from pathlib import Path

import compiler

HOME = Path(".ci/mutation")


def areas():
    return {file.stem: file for file in sorted(HOME.glob("*.txt"))}


def listed(area, key):
    """Returns the module of each class that the area's lines with this key name."""
    found = {}
    for line in area.read_text().splitlines():
        if line.startswith(key + ":"):
            for pattern in line.split()[1:]:
                matches = compiler.find_classes(pattern, "main" if key == "classes" else "test")
                if not matches:
                    sys.exit(f"{area}: no class matches {pattern}")
                found.update((name, module) for module, name in matches if not name.endswith("package-info"))
    return found
