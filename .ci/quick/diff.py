"""Finds the product's lines that differ from a git revision, and the tests that probably reach them."""
import re
import subprocess
import sys
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

import compiler
import maven


@dataclass
class Change:
    module: Path
    file: Path
    lines: set


def add_arguments(parser):
    parser.add_argument("ref", metavar="REF", help="the git revision to compare with")
    parser.add_argument("tests", nargs="*", metavar="TEST", help="test classes, which may contain * (default: the changed ones, and those that name a changed class)")
    parser.add_argument("--only", action="append", default=[], metavar="FILE", help="only this class, file or directory; it may contain *")
    parser.add_argument("--minutes", type=float, help="stop the tests after this time, and report what is known")
    parser.add_argument("--add", action="store_true", help="keep the results of the earlier runs")


def changed_lines(ref):
    """Returns the numbers of the new or changed lines of each Java file, since this branch left REF."""
    command = ["git", "diff", "--no-ext-diff", "--no-color", "--no-prefix", "--find-renames", "-w", "-U0", "--diff-filter=d", "--merge-base", ref, "--", "*.java"]
    diff = subprocess.run(command, stdout=subprocess.PIPE, encoding="utf-8")
    if diff.returncode:
        sys.exit(f"{ref} is not a git revision")
    found = {}
    for file, start, count in re.findall(r"^\+\+\+ (.+\.java)$|^@@ \S+ \+(\d+)(?:,(\d+))? @@", diff.stdout, re.MULTILINE):
        if file:
            lines = found.setdefault(Path(file), set())
        else:
            lines.update(range(int(start), int(start) + int(count or 1)))
    for file in subprocess.check_output(["git", "ls-files", "--others", "--exclude-standard", "*.java"], text=True).splitlines():
        found[Path(file)] = set(range(1, len(Path(file).read_text("utf-8").splitlines()) + 1))
    return found


def classes(options):
    """Returns the Change of each selected class of the product, by its qualified name."""
    found = {}
    for file, lines in changed_lines(options.ref).items():
        module, _, rest = str(file).partition("/src/main/java/")
        selected = not options.only or any(fnmatchcase(f"/{file.with_suffix('')}/", f"*/{each.removesuffix('.java').strip('/')}/*") for each in options.only)
        if lines and selected and Path(module) in maven.modules() and file.stem != "package-info":
            found[rest.removesuffix(".java").replace("/", ".")] = Change(Path(module), file, lines)
    if not found:
        sys.exit(f"No {'selected ' if options.only else ''}class of the product has changed since {options.ref}.")
    return found


def test_source(module, name):
    return module / "src/test/java" / (name.replace(".", "/") + ".java")


def tests(options, changes):
    """Returns the qualified names of the tests for each module, in the order of the build."""
    if options.tests:
        matches = {pattern: compiler.find_classes(pattern, "test") for pattern in options.tests}
        if missing := [pattern for pattern in matches if not matches[pattern]]:
            sys.exit(f"No test class matches {', '.join(missing)}.")
        chosen = {each for found in matches.values() for each in found}
    else:
        changed, names = changed_lines(options.ref), {change.file.stem for change in changes.values()}

        def is_related(source):
            return source in changed or source.stem.removesuffix("Test") in names or not names.isdisjoint(re.findall(r"\w+", source.read_text("utf-8")))

        # A mutants test runs other code, and the tests of it-tests read the manual or start other processes.
        chosen = {(module, name) for module, name in compiler.find_classes("*Test", "test")
                  if module != Path("it-tests") and not name.endswith("MutantsTest") and is_related(test_source(module, name))}
        if not chosen:
            sys.exit("No test has changed or names a changed class. Name the tests.")
    return {module: found for module in maven.modules() if (found := sorted(name for home, name in chosen if home == module))}
