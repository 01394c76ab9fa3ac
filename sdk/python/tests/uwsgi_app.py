"""The application of test/clients/sdks/uwsgi.long.test.ts. uWSGI loads it, and then forks its workers."""

import hashlib
import os
import sys
import threading
from collections.abc import Callable

import env_cli

live = env_cli.live("web")
levels: list[str] = []


@live.on_change
def remember(change: env_cli.Change) -> None:
    # This work takes longer than a request.
    hashlib.pbkdf2_hmac("sha256", b"", b"", 200_000)
    levels.append(change.values["LEVEL"])


threads_after_load = threading.active_count()

if os.environ["READS"] == "current":
    # An import of uwsgidecorators does the same.
    vars(sys.modules["uwsgi"])["post_fork_hook"] = lambda: None


def application(_: object, start_response: Callable[[str, list[tuple[str, str]]], object]) -> list[bytes]:
    level = live.current["LEVEL"] if os.environ["READS"] == "current" else levels[-1]
    start_response("200 OK", [("Connection", "close"), ("Worker", str(os.getpid())), ("Threads", str(threads_after_load))])
    return [level.encode()]
