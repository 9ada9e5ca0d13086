"""Runs commands within a common time limit."""
import contextlib
import os
import signal
import subprocess
import time


class Deadline:
    def __init__(self, minutes):
        self.end = None if minutes is None else time.monotonic() + 60 * minutes

    def call(self, command, **arguments):
        """Returns the exit status, or None if the time is up. The command's children end with it."""
        left = None if self.end is None else self.end - time.monotonic()
        if left is not None and left <= 0:
            return None
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        process = subprocess.Popen(command, start_new_session=True, **arguments)
        try:
            return process.wait(left)
        except subprocess.TimeoutExpired:
            return None
        finally:
            end_group(process)


def end_group(process):
    """JaCoCo writes its data as a JVM exits, so the group gets some seconds for that."""
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGTERM)
        for _ in range(50):
            time.sleep(0.1)
            process.poll()
            os.killpg(process.pid, 0)
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()
