"""The hosts on which a run takes place."""
