"""Polling with a deadline, and loops in the background."""

import threading
import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")
TIMEOUT_SECONDS = 120


def wait(
    what: str,
    condition: Callable[[], T | None],
    seconds: float = TIMEOUT_SECONDS,
    pause: float = 0.2,
    ignoring: tuple[type[Exception], ...] = (),
) -> T:
    """Returns the first true result. An exception in `ignoring` counts as a false result."""
    end = time.monotonic() + seconds
    last_error = None
    while True:
        try:
            if result := condition():
                return result
        except ignoring as error:
            last_error = error
        if time.monotonic() > end:
            raise AssertionError(f"not within {seconds} s: {what}") from last_error
        time.sleep(pause)


def repeat(action: Callable[[], object], pause: float, ignoring: tuple[type[Exception], ...] = ()) -> Callable[[], list[Exception]]:
    """Repeats the action in a thread. The returned function ends the loop, and returns the exception that ended it early, if any."""
    ended = threading.Event()
    errors: list[Exception] = []

    def loop() -> None:
        while not ended.is_set():
            try:
                action()
            except ignoring:
                pass
            except Exception as error:
                errors.append(error)
                raise
            ended.wait(pause)

    def stop() -> list[Exception]:
        ended.set()
        thread.join()
        return errors

    thread = threading.Thread(target=loop, daemon=True)
    thread.start()
    return stop
