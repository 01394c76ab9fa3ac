"""The driver of the scenarios. test/clients/sdks/driver.ts describes its arguments and its output."""

import hashlib
import json
import logging
import os
import select
import sys
import threading
import traceback

import env_cli
from env_cli._connection import Connection, Request
from env_cli._response import Response


def report(event: str, values: env_cli.Values | None = None, **fields: object) -> None:
    if values is not None:
        logging.info("%r %r", values, values.items())
        fields |= {"level": values.get("LEVEL", ""), "keyHash": hashlib.sha256(values.get("KEY", "").encode()).hexdigest()}
    os.write(1, json.dumps({"event": event, "pid": os.getpid(), **fields}).encode() + b"\n")


def report_failures() -> None:
    send = Connection.send

    def reporting(self: Connection, address: str, request: Request, deadline: float) -> Response | env_cli.EnvCliError:
        result = send(self, address, request, deadline)
        if isinstance(result, env_cli.EnvCliError) and result.reason == "UNREACHABLE" and not self.ended.is_set():
            report("failure", message=str(result))
        return result

    Connection.send = reporting  # type: ignore[method-assign]


def follow(live: env_cli.Live) -> None:
    # Each change first meets a callback that fails with the secret in its message.
    live.on_change(lambda change: int(change.values["KEY"]))
    live.on_change(lambda change: report("change", change.values, state=change.state, changed=change.changed))
    last: dict[str, object] = {}
    while last.get("state") != "closed":
        if select.select([0], [], [], 0.02)[0]:
            if os.read(0, 100):
                os.fork()
                report("forked")
            else:
                live.close()
        status = live.status
        fields: dict[str, object] = {"state": status.state, "address": status.address, "isAged": status.age_seconds > 0}
        fields |= {
            "reason": status.problem.reason if status.problem else "",
            "message": str(status.problem),
            "frozen": status.frozen,
        }
        if fields != last:
            logging.info("%r %r", live, status)
            report("status", live.current, **(last := fields))
    for thread in threading.enumerate():
        if thread.daemon:
            thread.join()


def main(seconds: str, verb: str, name: str, request: str = "") -> None:
    logging.basicConfig(level=logging.DEBUG)
    report_failures()
    try:
        client = env_cli.Client(timeout=float(seconds))
        if verb == "load":
            values = client.load(name)
            report("result", values, frozen=values.frozen)
        elif verb == "call":
            report("result", response=client.call(name, json.loads(request)))
        else:
            follow(client.live(name))
    except env_cli.EnvCliError as error:
        # Error trackers record the local variables of each frame.
        logging.error("".join(traceback.TracebackException.from_exception(error, capture_locals=True).format()))
        report("result", reason=error.reason, message=str(error))


if __name__ == "__main__":
    main(*sys.argv[1:])
