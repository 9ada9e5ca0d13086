"""Incremental compilation into MODULE/target/quick. The state holds no times or absolute paths, so it can be copied."""
import contextlib
import fcntl
import functools
import os
import pickle
import re
import shutil
import subprocess
import sys
import tempfile
import zipfile
from dataclasses import dataclass
from pathlib import Path

import classfile
import maven
from maven import OUTPUT, TOOLS, digest, jdk

FLAGS = ["--release", "25", "-encoding", "UTF-8", "-g", "-parameters", "-XDstringConcat=inline", "-proc:none"]

# The ClassFiles of all sources that this run has brought up to date, by name.
classes = {}


@dataclass
class Source:
    content: str
    words: set
    classes: list
    compiled_against: str = ""

    def used_declarations(self):
        """A digest of the declarations that can affect this source."""
        pending, used = set().union(*(each.uses for each in self.classes)), {}
        while pending:
            name = pending.pop()
            if name in classes and name not in used:
                other = classes[name]
                used[name] = other.shape + "".join(text for word, text in other.members.items() if word in self.words)
                pending.update(other.parents)
        return digest(*sorted(used.values()))


def joined(paths):
    return os.pathsep.join(str(path.absolute()) for path in paths)


def tool_classes():
    sources = sorted(TOOLS.glob("*.java"))
    output = Path(OUTPUT, "tools", digest(*map(Path.read_text, sources))[:16])
    if not all((output / f"{source.stem}.class").exists() for source in sources):
        subprocess.check_call([jdk("javac"), *FLAGS, "-cp", joined(maven.jars(TOOLS)), "-d", output, *sources])
    return output


@functools.cache
def worker():
    path = joined([tool_classes(), *maven.jars(TOOLS, "compile|runtime")])
    command = [jdk("java"), "@.mvn/jvm.config", "-XX:TieredStopAtLevel=1", "-cp", path, "Worker"]
    return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8")


def succeeds(*command):
    print(*command, sep="\t", file=worker().stdin, flush=True)
    return worker().stdout.readline().strip() == "0"


def class_path(module, kind):
    scopes = "compile|provided" if kind == "main" else r"\w+"
    own = [module / OUTPUT / "test"] if kind == "test" else []
    return own + [each / OUTPUT / "main" for each in [module, *maven.upstream(module, scopes)]] + maven.jars(module, scopes)


def files(directory, pattern="*"):
    return {str(path.relative_to(directory)): path for path in sorted(directory.rglob(pattern)) if path.is_file()}


def find_classes(pattern, kind):
    """Returns the module and the qualified name of each class whose name ends with the pattern."""
    return [(module, file.removesuffix(".java").replace("/", ".")) for module in maven.modules()
            for file in files(module / "src" / kind / "java", pattern.replace(".", "/") + ".java")]


def copy_resources(module, kind, output):
    wanted = {name: path.read_bytes() for name, path in files(module / "src" / kind / "resources").items()}
    for name, path in files(module / "src" / kind / "versioned").items():
        wanted[name] = maven.expand(module, path.read_text()).encode()
    for name, content in wanted.items():
        if not (output / name).exists() or (output / name).read_bytes() != content:
            (output / name).parent.mkdir(parents=True, exist_ok=True)
            (output / name).write_bytes(content)
    return set(wanted)


@contextlib.contextmanager
def locked():
    """Keeps other runs from compiling."""
    Path(OUTPUT).mkdir(parents=True, exist_ok=True)
    with open(Path(OUTPUT, "lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def build_all(wanted):
    """Builds these pairs of module and kind, and all that they depend on."""
    needed = wanted | {(each, "main") for module, _ in wanted for each in [module, *maven.upstream(module)]}
    for module in maven.modules():
        for kind in ("main", "test"):
            if (module, kind) in needed:
                build(module, kind)


def build(module, kind):
    """Compiles the changed sources of src/KIND and those that they affect. Upstream modules must be built first."""
    root, output, saved = module / "src" / kind / "java", module / OUTPUT / kind, module / OUTPUT / f"{kind}.state"
    path = class_path(module, kind)
    # Compilers number lambdas differently, and a mutant must match the class that it replaces.
    setup = digest(*FLAGS, str(maven.jdk_version()), *(each.name for each in path))
    previous, state, resources = pickle.loads(saved.read_bytes()) if saved.exists() else (None, {}, set())
    if previous != setup or not output.exists():
        state = {}
        shutil.rmtree(output, ignore_errors=True)
        output.mkdir(parents=True)
    classes.update((each.name, each) for source in state.values() for each in source.classes)
    texts = {name: file.read_text("utf-8") for name, file in files(root, "*.java").items()}
    copied = copy_resources(module, kind, output)
    for name in resources - copied:
        (output / name).unlink(missing_ok=True)

    def replace(names, compiled):
        # Without a saved state, the run after an interrupted one starts from scratch.
        saved.unlink(missing_ok=True)
        for name in names & state.keys():
            for each in state.pop(name).classes:
                (output / f"{each.name}.class").unlink(missing_ok=True)
                if classes.get(each.name) is each:
                    del classes[each.name]
        added = {name: Source(digest(texts[name]), set(re.findall(r"\w+", texts[name])), []) for name in names & texts.keys()}
        for name, file in compiled.items():
            each = classfile.read(file)
            classes[each.name] = each
            added[each.source].classes.append(each)
            (output / name).parent.mkdir(parents=True, exist_ok=True)
            file.replace(output / name)
        for source in added.values():
            source.compiled_against = source.used_declarations()
        state.update(added)
        saved.with_suffix(".new").write_bytes(pickle.dumps((setup, state, copied)))
        saved.with_suffix(".new").replace(saved)

    def is_stale(name):
        source = state.get(name)
        return not source or source.content != digest(texts[name]) or source.compiled_against != source.used_declarations()

    if state.keys() - texts.keys() or copied != resources:
        replace(state.keys() - texts.keys(), {})
    while stale := set(filter(is_stale, texts)):
        print(f"Compiling {len(stale)} of {root}", file=sys.stderr)
        with tempfile.TemporaryDirectory(dir=output.parent) as scratch:
            if not succeeds("javac", *FLAGS, "-cp", joined(path), "-d", scratch, *(root / name for name in sorted(stale))):
                sys.exit(1)
            replace(stale, files(Path(scratch)))


def write_jar(path, manifest, files):
    with zipfile.ZipFile(path, "w") as jar:
        lines = [f"{key}: {value}\n" for key, value in {"Manifest-Version": "1.0", **manifest}.items()]
        jar.writestr(zipfile.ZipInfo("META-INF/MANIFEST.MF"), "".join(lines))
        for name, file in files.items():
            jar.writestr(zipfile.ZipInfo(name), file.read_bytes())


def test_flags(module, properties):
    """Returns the JVM flags that the POM gives the module's tests, and writes the agent that they may name."""
    pom = maven.pom(module)
    agent = {each.tag: each.text for each in pom.findall(".//manifestEntries/*")}
    if agent:
        write_jar(module / OUTPUT / f"{module.name}-agent.jar", agent, {})
    flags = maven.expand(module, pom.findtext(".//argLine") or maven.pom(".").findtext(".//argLine"), properties).split()
    absolute = {"project.build.directory": str(module.absolute() / "target"), **properties}
    system = {each.tag: maven.expand(module, each.text, absolute) for each in pom.findall(".//systemPropertyVariables/*")}
    return flags + [f"-D{key}={value}" for key, value in {**system, "kagami.classes": f"{OUTPUT}/main", **properties}.items()]
