import math
import os
import threading
import unittest
from email import message_from_string
from queue import SimpleQueue
from unittest.mock import patch

from env_cli import Change, Client, EnvCliError, Live
from env_cli._connection import Connection, Request
from env_cli._members import Members
from env_cli._response import Response

WAIT_SECONDS_MAX = 60


class FakeMembers(Members):
    """Has the versions 0 and 1. A request for version 1 waits for `written`."""

    def __init__(self) -> None:
        super().__init__(Client("https://127.0.0.1:0")._config)
        self.written = threading.Event()
        self.waiting_pids: SimpleQueue[int] = SimpleQueue()

    def round(self, connection: Connection, request: Request, deadline: float = 0) -> Response:
        if request.etag == "0":
            self.written.wait()
        elif request.etag == "1":
            self.waiting_pids.put(os.getpid())
            connection.ended.wait()
        version = 1 if request.etag else 0
        return Response("", 200, message_from_string(f"ETag: {version}"), b'{"V": "%d"}' % version)


class LiveTest(unittest.TestCase):
    def setUp(self) -> None:
        self.members = FakeMembers()
        self.live = Live(self.members, "web", "")
        self.addCleanup(self.live.close)
        self.parent = os.getpid()
        self.calls_in_child = 0

    def fork_and_count_calls(self) -> int:
        """Returns the number of callbacks in a child before its first request."""
        if (pid := os.fork()) == 0:
            try:
                self.members.waiting_pids.get(timeout=WAIT_SECONDS_MAX)
            finally:
                os._exit(self.calls_in_child)
        return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])

    def test_async_callback_is_refused(self) -> None:
        async def apply(_: Change) -> None:
            pass

        self.assertRaisesRegex(EnvCliError, "INVALID_FIELD.*async", self.live.on_change, apply)

    def test_child_repeats_an_interrupted_callback(self) -> None:
        started, released = threading.Event(), threading.Event()
        self.addCleanup(released.set)

        @self.live.on_change
        def apply(change: Change) -> None:
            if os.getpid() != self.parent:
                self.calls_in_child += change.changed == ("V",)
            elif change.values["V"] == "1":
                started.set()
                released.wait()

        self.members.written.set()
        started.wait(WAIT_SECONDS_MAX)
        self.assertEqual(self.fork_and_count_calls(), 1)

    def test_child_does_not_repeat_the_callback_that_has_forked(self) -> None:
        counts: SimpleQueue[int] = SimpleQueue()

        @self.live.on_change
        def apply(change: Change) -> None:
            if os.getpid() != self.parent:
                self.calls_in_child += 1
            elif change.values["V"] == "1":
                counts.put(self.fork_and_count_calls())

        self.members.written.set()
        self.assertEqual(counts.get(timeout=WAIT_SECONDS_MAX), 0)

    def test_fork_without_hooks_is_away_until_the_next_response(self) -> None:
        changes: SimpleQueue[str] = SimpleQueue()
        self.live.on_change(lambda change: changes.put(change.values["V"]))
        with patch("env_cli._live._pid", 0):
            self.assertEqual(self.live.status.state, "away")
        self.members.written.set()
        self.assertEqual([changes.get(timeout=WAIT_SECONDS_MAX) for _ in range(2)], ["0", "1"])
        self.assertEqual(self.live.status.state, "following")

    def test_close_after_a_fork_without_hooks_leaves_the_connection_of_the_parent(self) -> None:
        with patch("env_cli._live._pid", 0), patch.object(self.live._connection, "end") as end:
            self.live.close()
        self.assertEqual((end.called, self.live.status.state), (False, "closed"))

    def test_fork_and_start_of_tls_exclude_each_other(self) -> None:
        connection = self.live._connection
        if (pid := os.fork()) == 0:
            os._exit(connection.opening.locked())
        self.assertEqual((os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), connection.opening.locked()), (1, False))

        def create_context(**_: object) -> None:
            self.assertTrue(connection.opening.locked())
            raise OSError

        with patch("ssl.create_default_context", create_context):
            self.assertIn("cannot load the CA", str(connection.send("https://127.0.0.1:0", Request("/"), math.inf)))
