"""What is made once and kept in the user's cache directory: data directories to copy, an unpacked MySQL."""
import fcntl
import os


def kept(name, make):
    """The path of the directory 'name'. If it is missing, make(path) makes it, whole or not at all."""
    cache = os.environ.get("XDG_CACHE_HOME") or os.path.join(os.path.expanduser("~"), ".cache")
    path = os.path.join(cache, "regent-tests", name)
    if not os.path.isdir(path):
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path + ".lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not os.path.isdir(path):
                make(path)
    return path
