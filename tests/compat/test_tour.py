"""On real servers today's programs say all that a release said: JSON keys, HTTP routes, metrics, hook variables."""
import pytest
from jepsen.stage.scene import Failure
from released import RELEASES
from stored import answers_of
from tour import Tour


@pytest.mark.parametrize("recorded", RELEASES[1:], ids=lambda release: release.name)  # The first has no agents or API.
def test_tour(scene, recorded):
    tour = Tour(scene, answers_of(recorded))
    try:
        tour.take()
    except Failure:
        print(tour.describe(), *tour.lacking, sep="\n")
        raise
    assert not tour.lacking, "\n".join(tour.lacking)
    assert set(tour.answers) == set(tour.released)
    tour.group.stop()
