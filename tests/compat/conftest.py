"""What these tests share: the releases, and scenes as in tests/integ."""
import os
import sys

import pytest

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path[:0] = [ROOT, os.path.join(ROOT, "tests", "lib")]

import released  # noqa: E402
from fixtures import flavour, repeats, scene, template  # noqa: E402, F401
from fixtures import pytest_collection_modifyitems, pytest_configure, pytest_generate_tests  # noqa: E402, F401


@pytest.fixture
def release(request):
    """A parameter of the test (each_release.py), with its programs built; skips where the history lacks that commit."""
    try:
        request.param.built()
    except released.NotInHistory as e:
        pytest.skip(str(e))
    return request.param
