"""The application of test/clients/sdks/green-workers.platforms.test.ts. gunicorn loads it. As a program, it forks by itself."""

import importlib
import os
import time
from collections.abc import Callable

# The function of eventlet waits in an epoll that parent and child share, where one can cancel the wait of the other.
plain_write = os.write


def patch_if(moment: str) -> None:
    if os.environ["PATCH"] != moment:
        return
    if os.environ["LIBRARY"] == "gevent":
        importlib.import_module("gevent.monkey").patch_all()
    else:
        importlib.import_module("eventlet").monkey_patch()


importlib.import_module(os.environ["LIBRARY"])
patch_if("before the import")
env_cli = importlib.import_module("env_cli")
patch_if("after the import")
live = env_cli.live("web")
levels: list[str] = []
live.on_change(lambda change: levels.append(change.values["LEVEL"]))
patch_if("after live")


def application(_: object, start_response: Callable[[str, list[tuple[str, str]]], object]) -> list[bytes]:
    start_response("200 OK", [("Connection", "close"), ("Worker", str(os.getpid()))])
    return [levels[-1].encode()]


def follow(role: str) -> None:
    """Prints each level, until the one that ends the test."""
    for level in ("0", "1", "2"):
        while levels[-1] != level:
            time.sleep(0.01)
        plain_write(1, f"{role} {live.current['LEVEL']} {live.status.state}\n".encode())
    live.close()
    # A traceback of the follower needs time to appear.
    time.sleep(0.1)


if __name__ == "__main__":
    time.sleep(float(os.environ["FORK_AFTER_SECONDS"]))
    if os.fork() == 0:
        follow("child")
    else:
        follow("parent")
        os.wait()
