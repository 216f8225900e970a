"""Remembers the C files in which cppcheck has found nothing, for it takes minutes to look at all of them.

A file is known by its content, that of all headers of ours that it includes, and the command. So a verdict is that of
a fresh run, and all checkouts of a user can share the cache.
"""
import functools
import hashlib
import os
import pathlib
import re
import tempfile

from jepsen.stage import cache

INCLUDE = re.compile(rb'^\s*#\s*include\s+["<]([^">]+)[">]', re.M)
KEYS_MAX = 20000  # Some twenty checkouts that have nothing in common.


@functools.lru_cache(maxsize=None)
def _read(path: str) -> tuple[bytes, list[str]]:
    """The hash of a file, and those of our files that it names, under whatever condition."""
    content = pathlib.Path(path).read_bytes()
    named = [os.path.normpath(os.path.join(folder, name.decode()))
             for name in INCLUDE.findall(content) for folder in (os.path.dirname(path), ".")]
    return hashlib.sha256(content).digest(), [name for name in named if os.path.isfile(name)]


def _parts(paths: list[str]) -> set[str]:
    found, left = set(), list(paths)
    while left:
        if (path := left.pop()) not in found:
            found.add(path)
            left += _read(path)[1]
    return found


class CleanFiles:
    def __init__(self, command: str, forced_header: str) -> None:
        self._command, self._forced_header = command, forced_header
        self._path = pathlib.Path(cache.kept("cppcheck", os.mkdir), "clean")
        self._keys = dict.fromkeys(self._path.read_text().split() if self._path.exists() else ())

    def _key(self, path: str) -> str:
        digest = hashlib.sha256(f"{self._command}\0{path}".encode())
        for part in sorted(_parts([path, self._forced_header])):
            digest.update(part.encode() + _read(part)[0])
        return digest.hexdigest()

    def has(self, path: str) -> bool:
        return self._key(path) in self._keys

    def note(self, paths: list[str], with_findings: set[str]) -> None:
        """After a whole run. A finding in a header counts against each file that includes it."""
        for path in paths:
            if not _parts([path, self._forced_header]) & with_findings:
                key = self._key(path)
                self._keys.pop(key, None)
                self._keys[key] = None  # The last ones stay.
        with tempfile.NamedTemporaryFile("w", dir=self._path.parent, delete=False) as new:
            new.write("\n".join(list(self._keys)[-KEYS_MAX:]))
        os.replace(new.name, self._path)
