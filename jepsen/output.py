"""Text for the terminal. Ctrl-C also ends the `tee` behind a run, which must not cost that run its verdict."""
import os
import sys


def say(text: str = "", is_error: bool = False) -> None:
    stream = sys.stderr if is_error else sys.stdout
    try:
        print(text, file=stream, flush=True)
    except OSError:
        with open(os.devnull, "w") as nowhere:
            os.dup2(nowhere.fileno(), stream.fileno())
