import inspect
import logging
import math
import os
import sys
import threading
import time
import traceback
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from typing import Literal

from ._connection import Connection, Request
from ._error import EnvCliError, invalid
from ._history import history_cause
from ._members import RETRY_BACKOFF, REVOKED_BACKOFF, Members
from ._status import Snapshot, Status
from ._threads import Threads
from ._values import Values, warn_if_frozen

# Most proxies end a request after a minute.
WAIT_SECONDS_MAX = 30
# Limits the rate of requests if a server does not wait.
REQUEST_INTERVAL_SECONDS_MIN = 0.01
# A connection that takes longer waits for the network, and holds no lock of OpenSSL meanwhile.
FORK_DELAY_SECONDS_MAX = 1
# A new worker of uWSGI waits this long for current values. During an outage, it must still start.
WORKER_START_SECONDS_MAX = 2

logger = logging.getLogger("env_cli")


@dataclass(frozen=True)
class Change:
    """New values, a revocation or a deletion."""

    state: Literal["following", "revoked", "deleted"]
    values: Values
    changed: tuple[str, ...]
    """The sorted names of the variables that differ from the previous change."""


Callback = Callable[[Change], object]


@dataclass
class _Listener:
    callback: Callback
    last: Change | None = None
    running: tuple[int, Change] | None = None
    """The thread and the argument of an unfinished call."""

    def notify(self, snapshot: Snapshot) -> None:
        values, state = snapshot.values, snapshot.status.state
        before = self.last.values if self.last else Values({})
        changed = tuple(sorted(name for name in {*before, *values} if before.get(name) != values.get(name)))
        change = Change(state if state in ("revoked", "deleted") else "following", values, changed)
        if self.last and self.last.state == change.state and not changed:
            return
        self.running = threading.get_ident(), change
        try:
            self.callback(change)
        except KeyboardInterrupt:
            raise
        except BaseException as error:
            # The message can quote a value, as that of int() does. SystemExit would silently end only this thread.
            logger.error("a callback raised %s:\n%s", type(error).__name__, "".join(traceback.format_tb(error.__traceback__)))
        finally:
            self.last, self.running = change, None

    def continue_in_child(self, forking_thread: int | None) -> None:
        """A fork interrupts the call of another thread, so the child repeats it. A call that has itself forked continues."""
        if self.running and self.running[0] == forking_thread:
            self.last = self.running[1]
        self.running = None


class Live:
    """Follows one environment in a daemon thread, also in a forked child. `Client.live` creates it."""

    def __init__(self, members: Members, name: str, target: str) -> None:
        _notice_fork()
        self._members = members
        self._name = name
        self._target = target
        self._listeners: list[_Listener] = []
        connection = Connection(members.config)
        try:
            self._snapshot = Snapshot.of(members.retry(connection, Request(target)), None, time.monotonic())
        except BaseException:
            connection.close()
            raise
        warn_if_frozen(name, self._snapshot.values)
        self._use(connection)
        if _pid is None:
            connection.close()
        else:
            self._start()
        _open.add(self)

    @property
    def current(self) -> Values:
        """The last values, without a request. They stay available in all states."""
        _notice_fork()
        return self._snapshot.values

    @property
    def status(self) -> Status:
        _notice_fork()
        return self._snapshot.status_at(time.monotonic(), is_closed=self._connection.ended.is_set())

    def on_change(self, callback: Callback) -> Callback:
        """Calls `callback` now with the present state, and then in the thread for each change. Usable as a decorator.

        Callbacks never overlap, and a slow one delays updates. An exception is logged without its message.
        """
        if inspect.iscoroutinefunction(callback):
            raise invalid("an async callback would never run. Pass a plain function that calls asyncio.run_coroutine_threadsafe")
        _notice_fork()
        listener = _Listener(callback)
        with self._notifying:
            self._listeners.append(listener)
            listener.notify(self._snapshot)
        return callback

    def close(self) -> None:
        """Stops following. It does not wait for a running callback."""
        _notice_fork()
        _open.discard(self)
        self._connection.end()

    def __enter__(self) -> "Live":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __repr__(self) -> str:
        return f"Live({self._name!r})"

    def _use(self, connection: Connection) -> None:
        self._connection = connection
        self._notifying = connection.threads.reentrant_lock()

    def _start(self) -> None:
        connection = self._connection
        connection.threads.start(f"env-cli {self._name}", lambda: self._follow(connection))

    def _reconnect_in_child(self, forking_thread: int | None) -> None:
        inherited, connection = self._connection, Connection(self._members.config, Threads(after_fork=True))
        inherited.abandon()
        if inherited.threads.are_of_gevent:
            # A running callback continues, and then releases its lock.
            self._connection = connection
            return
        for listener in self._listeners:
            listener.continue_in_child(forking_thread)
        self._use(connection)

    def _follow(self, connection: Connection) -> None:
        failures = 0
        with closing(connection):
            # After a fork, some callbacks can be behind.
            self._publish(self._snapshot)
            while not connection.ended.is_set():
                began = time.monotonic()
                snapshot = self._poll(connection)
                if connection.ended.is_set():
                    return
                self._publish(snapshot)
                if snapshot.status.state == "following":
                    failures = 0
                    connection.ended.wait(began + REQUEST_INTERVAL_SECONDS_MIN - time.monotonic())
                else:
                    is_refused = snapshot.status.state == "revoked" or history_cause(snapshot.status.problem) == "lost-access"
                    backoff = REVOKED_BACKOFF if is_refused else RETRY_BACKOFF
                    connection.ended.wait(backoff.seconds(failures))
                    failures += 1

    def _poll(self, connection: Connection, deadline: float = math.inf) -> Snapshot:
        config, before = self._members.config, self._snapshot
        can_wait = before.status.state == "following" and not connection.is_unused
        wait_seconds = min(max(int(config.timeout), 1), WAIT_SECONDS_MAX) if can_wait else 0
        try:
            request = Request(self._target, etag=before.etag, wait_seconds=wait_seconds)
            response = self._members.round(connection, request, deadline)
            return Snapshot.of(response, before, time.monotonic())
        except EnvCliError as error:
            # The frames refer to the previous snapshot, so an outage would collect all of its errors.
            return before.failed(error.with_traceback(None), time.monotonic(), has_issued_token=config.has_issued_token())

    def _publish(self, snapshot: Snapshot) -> None:
        status, before = snapshot.status, self._snapshot.status
        if not self._snapshot.values.frozen:
            warn_if_frozen(self._name, snapshot.values)
        self._snapshot = snapshot
        if status.state != before.state or history_cause(status.problem) not in (None, history_cause(before.problem)):
            level = logging.WARNING if status.problem else logging.INFO
            logger.log(level, "%s: %s (%s)", self._name, status.state, status.problem or status.address)
        self._notify()

    def _notify(self) -> None:
        with self._notifying:
            for listener in self._listeners:
                if not self._connection.ended.is_set():
                    listener.notify(self._snapshot)


def _following_pid() -> int | None:
    """The id of this process, or None if uWSGI forks its workers from it.

    uWSGI forks without the lock of the interpreter. If a thread holds that lock at this moment, the worker never starts.
    """
    uwsgi = sys.modules.get("uwsgi")
    if uwsgi and hasattr(uwsgi, "worker_id") and uwsgi.worker_id() == 0 and uwsgi.masterpid() in (0, os.getpid()):
        return None
    return os.getpid()


_open: set[Live] = set()
_forking = threading.local()
# The process in which the threads of `_open` run.
_pid = _following_pid()
# One lock for each process, because a fork can copy a held one.
_restarting: "dict[int, threading.Lock]" = {}


def _pause_before_fork() -> None:
    """A fork during the start of TLS can copy a held lock of OpenSSL, which then blocks all TLS in the child."""
    deadline = time.monotonic() + FORK_DELAY_SECONDS_MAX
    _forking.locks = []
    for live in tuple(_open):
        if (lock := live._connection.opening).acquire(timeout=max(0, deadline - time.monotonic())):
            _forking.locks.append(lock)


def _continue_in_parent() -> None:
    for lock in _forking.locks:
        lock.release()


def _continue_in_child(*, is_late: bool = False) -> None:
    global _pid
    with _restarting.setdefault(os.getpid(), threading.Lock()):
        if _pid == _following_pid():
            return
        deadline = time.monotonic() + WORKER_START_SECONDS_MAX
        for live in tuple(_open):
            live._reconnect_in_child(None if is_late else threading.get_ident())
            if _pid is None:
                # uWSGI can replace a worker long after it has loaded the application.
                live._snapshot = live._poll(live._connection, deadline)
                warn_if_frozen(live._name, live._snapshot.values)
            elif is_late:
                problem = EnvCliError("UNREACHABLE", "a fork has interrupted the updates. Call live after the fork")
                live._snapshot = live._snapshot.failed(problem, time.monotonic(), has_issued_token=False)
            live._start()
        _pid = os.getpid()


def _notice_fork() -> None:
    """A server that forks in C runs no hook of Python."""
    if _pid != _following_pid():
        _continue_in_child(is_late=True)


def _register_with_uwsgi(uwsgi: dict[str, object]) -> None:
    """Serves programs that only use callbacks. uWSGI has a single hook, which the application can replace later."""
    earlier = uwsgi.get("post_fork_hook")

    def after_fork() -> None:
        _notice_fork()
        # The first request must not overtake the callbacks.
        for live in tuple(_open):
            live._notify()
        if callable(earlier):
            earlier()

    uwsgi["post_fork_hook"] = after_fork


if "uwsgi" in sys.modules:
    _register_with_uwsgi(vars(sys.modules["uwsgi"]))
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_pause_before_fork, after_in_parent=_continue_in_parent, after_in_child=_continue_in_child)
