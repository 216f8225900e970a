"""The archives of make_stored.py, one for each release."""
import json
import os
import tarfile
from typing import Any

from released import Release


def archive_of(release: Release) -> str:
    return os.path.join(os.path.dirname(os.path.abspath(__file__)), f"stored-{release.name}.tar.xz")


def unpack(release: Release, directory: str) -> str:
    with tarfile.open(archive_of(release)) as archive:
        archive.extractall(directory)
    return directory


def answers_of(release: Release) -> Any:
    """What it said on the tour."""
    with tarfile.open(archive_of(release)) as archive:
        return json.load(archive.extractfile("answers.json"))
