"""Reads what a class file offers to other classes, and which classes it uses."""
import io
import re
from collections import namedtuple

# shape affects every user of the class; members[NAME] affects only sources that contain NAME.
ClassFile = namedtuple("ClassFile", "name source parents uses shape members")

PRIVATE, ABSTRACT, SYNTHETIC, ENUM = 0x2, 0x400, 0x1000, 0x4000
UTF8, LONG, DOUBLE, CLASS, STRING = 1, 5, 6, 7, 8
CONSTANT_SIZES = {LONG: 8, DOUBLE: 8, 15: 3, 16: 2, 19: 2, 20: 2}


def read(path):
    data = io.BytesIO(path.read_bytes()[8:])
    pool = [b""]

    def number(size=2):
        return int.from_bytes(data.read(size), "big")

    def constant():
        value = pool[number()]
        return (pool[value] if isinstance(value, int) else value).decode("latin-1")

    def attributes():
        found = {}
        for _ in range(number()):
            kind, size = constant(), number(4)
            if kind in ("ConstantValue", "Signature", "SourceFile"):
                found[kind] = constant()
            elif kind in ("Exceptions", "PermittedSubclasses"):
                found[kind] = [constant() for _ in range(number())]
            else:
                data.read(size)
        return found

    count = number()
    while len(pool) < count:
        tag = number(1)
        if tag in (CLASS, STRING):
            pool.append(number())
        else:
            pool.append(data.read(number() if tag == UTF8 else CONSTANT_SIZES.get(tag, 4)))
        if tag in (LONG, DOUBLE):
            pool.append(b"")

    shape, name = [number()], constant()
    parents = [constant()] + [constant() for _ in range(number())]
    members = {}
    for _section in ("fields", "methods"):
        for _ in range(number()):
            flags, member, descriptor, details = number(), constant(), constant(), attributes()
            if flags & (PRIVATE | SYNTHETIC):
                continue
            declaration = repr((flags, member, descriptor, details))
            # A source can depend on these without naming them: lambdas, switches, constructors and try-with-resources.
            if flags & (ABSTRACT | ENUM) or member in ("<init>", "close"):
                shape.append(declaration)
            else:
                members[member] = members.get(member, "") + declaration
    details = attributes()
    text = b" ".join(value for value in pool if isinstance(value, bytes)).decode("latin-1")
    uses = set(re.findall(r"io/kagami/[\w/$]+", text))
    source = name.rpartition("/")[0] + "/" + details["SourceFile"]
    return ClassFile(name, source, parents, uses, repr((shape, parents, details)), members)
