"""Marks that run a test once for each release that it is about; it gets the fixture `release`."""
from typing import Any

import pytest
from released import RELEASES, Release


def each_release(*quick: Release, in_full: tuple[Release, ...] = ()) -> Any:
    """All releases, if none is named. 'in_full': those that only `make test-full` runs."""
    cases = [pytest.param(release, id=release.name, marks=[pytest.mark.mariadb_in_full] if release in in_full else [])
             for release in quick + in_full or RELEASES]
    return pytest.mark.parametrize("release", cases, indirect=True)
