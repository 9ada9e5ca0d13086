"""The modules, class paths and flags that the poms define."""
import functools
import hashlib
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

TOOLS = Path(".ci/quick")
OUTPUT = "target/quick"


@functools.cache
def pom(module):
    return ElementTree.fromstring(re.sub(r' xmlns="[^"]*"', "", Path(module, "pom.xml").read_text("utf-8")))


def modules():
    """In dependency order."""
    return [Path(each.text) for each in pom(".").findall("modules/module") if Path(each.text).is_dir()]


def jdk(program):
    return Path(os.environ["JAVA_HOME"], "bin", program) if os.environ.get("JAVA_HOME") else program


@functools.cache
def jdk_version():
    return int(re.search(r"\d+", subprocess.check_output([jdk("java"), "--full-version"], text=True))[0])


@functools.cache
def commit():
    """Empty in a source archive, and without git."""
    if not Path(".git").exists() or not shutil.which("git"):
        return ""
    return subprocess.run(["git", "rev-parse", "HEAD"], stdout=subprocess.PIPE, text=True).stdout.strip()


def is_active(profile):
    file = profile.findtext("activation/file/exists")
    return file and Path(file).exists()


def expand(module, text, overrides=()):
    values = {each.tag: each.text or "" for where in (".", module) for each in pom(where).findall("properties/*")}
    for where in (".", module):
        for profile in filter(is_active, pom(where).findall("profiles/profile")):
            values.update((each.tag, each.text) for each in profile.findall("properties/*"))
    values.update({
        "project.version": pom(".").findtext("version"),
        "git.commit.id": commit(),
        "project.build.directory": OUTPUT,
        "project.build.finalName": module.name,
        "maven.multiModuleProjectDirectory": str(Path.cwd()),
        "surefire.forkNumber": "1",
    })
    values.update(overrides)
    return re.sub(r"\$\{(.+?)}", lambda match: expand(module, values[match[1]], overrides), text)


def digest(*parts):
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()


def list_dependencies(*arguments):
    if subprocess.call(["mvn", "-B", "-q", "-DoutputAbsoluteArtifactFilename", f"-DoutputFile={OUTPUT}/dependencies", *arguments, "dependency:list"]):
        sys.exit(1)


def resolve():
    """Has Maven list the dependencies, unless the poms are unchanged and the jars are still there."""
    projects = [*modules(), TOOLS]
    key = digest(*(Path(each, "pom.xml").read_text("utf-8") for each in [".", *projects]))
    stamp = Path(OUTPUT, "resolved")
    if stamp.exists() and stamp.read_text() == key and all(
            (each / OUTPUT / "dependencies").exists() and all(map(Path.exists, jars(each))) for each in projects):
        return
    print("Resolving dependencies", file=sys.stderr)
    # Maven resolves a module of the same build only after its compile phase.
    skipped = ["compile", "-Dmaven.main.skip", "-Dmaven.resources.skip", "-Denforcer.skip", "-Dmaven.buildNumber.skip", "-pl", "!:format-check"]
    list_dependencies(*skipped)
    list_dependencies("-f", TOOLS)
    stamp.write_text(key)


def dependencies(module, scopes):
    listing = (module / OUTPUT / "dependencies").read_text()
    return re.findall(rf"([\w.-]+):([\w.-]+):\S+:(?:{scopes}):(.+?(?:\.jar|/classes))\b", listing)


def jars(module, scopes=r"\w+"):
    return [Path(path) for group, _, path in dependencies(module, scopes) if group != "io.kagami"]


def upstream(module, scopes=r"\w+"):
    return [Path(artifact) for group, artifact, _ in dependencies(module, scopes) if group == "io.kagami"]
