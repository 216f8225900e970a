"""What these tests share: the first release, and scenes as in tests/integ."""
import os
import sys

import pytest

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path[:0] = [ROOT, os.path.join(ROOT, "tests", "lib")]

import released as release  # noqa: E402
from fixtures import flavour, repeats, scene, template  # noqa: E402, F401
from fixtures import pytest_collection_modifyitems, pytest_configure, pytest_generate_tests  # noqa: E402, F401


@pytest.fixture(scope="session", autouse=True)
def released():
    """The module, with the programs built; skips where the history is cut off before that commit."""
    try:
        release.FIRST.built()
    except release.NotInHistory as e:
        pytest.skip(str(e))
    return release.FIRST
