"""Writes large trees of different shapes for large_trees.py."""

import hashlib
import itertools
import os
import shutil
from collections.abc import Callable, Iterator
from typing import NamedTuple

REAL_TREE = "/usr/share"
NAMES_OF_ONE_INODE = 3000


class File(NamedTuple):
    """A file of a tree. Its content is generated, unless it is a copy or a hard link to an earlier file."""

    path: str
    copy_of: str = ""
    link_to: str = ""


def digest(number: int) -> str:
    return hashlib.sha1(b"%d" % number).hexdigest()


def real(count: int) -> Iterator[File]:
    """The readable files of /usr/share, repeated if necessary."""
    for repetition in range(count):
        for directory, directories, names in os.walk(REAL_TREE):
            directories.sort()
            for name in sorted(names):
                source = f"{directory}/{name}"
                if os.path.isfile(source) and not os.path.islink(source) and os.access(source, os.R_OK):
                    yield File(f"share{repetition}{source.removeprefix(REAL_TREE)}", copy_of=source)


def flat(count: int) -> Iterator[File]:
    return (File(f"upload-{digest(i)}.jpg") for i in range(count))


def directories(count: int) -> Iterator[File]:
    return (File(f"{digest(i)}/index.html") for i in range(count))


def deep(count: int) -> Iterator[File]:
    """Files below 18 levels of directories. Two consecutive files are never in the same directory."""
    trunk = "/".join(f"level-{level}-of-a-deeply-nested-archive" for level in range(15))
    for i in range(count):
        picture = digest(i // 10)
        yield File(f"{trunk}/{digest(i % 10)}/{i // 10 % 4}/{picture[0]}/{picture}-cotton-shirt-long-sleeve-front-view.jpg")


def ordered(count: int) -> Iterator[File]:
    """A Git repository with loose objects, which Lockstep treats as an ordered directory."""
    yield from (File(f".git/{name}") for name in ("HEAD", "config", "refs/heads/main"))
    for name in map(digest, range(count)):
        yield File(f".git/objects/{name[:2]}/{name[2:]}")


def links(count: int) -> Iterator[File]:
    """One inode with many names, followed by inodes with two names."""
    yield File("placeholder")
    for i in range(min(NAMES_OF_ONE_INODE, count // 5)):
        yield File(f"placeholders/{i // 100}/{i}", link_to="placeholder")
    for i in range(count):
        name = f"{i // 100}/{digest(i)}"
        yield File(f"store/{name}")
        yield File(f"project/{name}", link_to=f"store/{name}")


SHAPES: dict[str, Callable[[int], Iterator[File]]] = {
    shape.__name__: shape for shape in (real, flat, directories, deep, ordered, links)
}


def write_tree(root: str, shape: str, count: int, is_old: bool = False) -> None:
    """Writes `count` files, in place if they exist. Each file of an old tree differs from that of the final tree."""
    created: set[str] = set()
    for file in itertools.islice(SHAPES[shape](count), count):
        path = f"{root}/{file.path}"
        directory = os.path.dirname(path)
        if directory not in created:
            os.makedirs(directory, exist_ok=True)
            created.add(directory)
        if file.link_to:
            if not os.path.exists(path):
                os.link(f"{root}/{file.link_to}", path)
        elif file.copy_of and not is_old:
            shutil.copyfile(file.copy_of, path)
        else:
            with open(path, "wb", buffering=0) as output:
                output.write(os.urandom(200 if is_old else 300).hex().encode())
