"""gevent and eventlet replace threads by greenlets. Unlike a thread, a greenlet continues in a forked child."""

import _thread
import sys
import threading
from collections.abc import Callable
from typing import Any


class Threads:
    """Creates threads, and the locks that fit them."""

    def __init__(self, *, after_fork: bool = False) -> None:
        gevent, eventlet = sys.modules.get("gevent.monkey"), sys.modules.get("eventlet.patcher")
        self.are_of_gevent = bool(gevent and gevent.is_module_patched("threading"))
        self._module: Any = threading
        self._start_plain = _thread.start_new_thread
        if after_fork and eventlet and eventlet.is_monkey_patched("thread"):
            # The child shares the event loop of eventlet with its parent, or gunicorn drops it with all of its greenlets.
            self._module = eventlet.original("threading")
            self._start_plain = eventlet.original("_thread").start_new_thread

    def event(self) -> threading.Event:
        event: threading.Event = self._module.Event()
        return event

    def lock(self) -> "threading.Lock":
        lock: threading.Lock = self._module.Lock()
        return lock

    def reentrant_lock(self) -> "threading.RLock":
        lock: threading.RLock = self._module.RLock()
        return lock

    def start(self, name: str, work: Callable[[], None]) -> None:
        if "gevent" in sys.modules or "eventlet" in sys.modules:
            # Thread.start would run the event loop within a fork, before gevent has separated it from that of the parent.
            # A Thread also raises KeyError if it ends after a fork or a later patch.
            self._start_plain(work, ())
        else:
            threading.Thread(target=work, name=name, daemon=True).start()
