"""Recognizes the processes in which grpc.aio would hang, because its polling thread cannot run."""

import os
import sys
from weakref import WeakSet

# gRPC starts a new polling thread only after all of its channels and calls have been freed.
grpc_objects: WeakSet[object] = WeakSet()
_has_lost_poller = False


def _after_fork() -> None:
    global _has_lost_poller
    _has_lost_poller |= bool(grpc_objects)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)


def forked() -> RuntimeError:
    return RuntimeError(
        "gRPC does not survive a fork, so nothing was sent. Make the first call after forking, or spawn the process."
    )


def require_poller() -> None:
    if _has_lost_poller:
        raise forked()


def require_threads() -> None:
    gevent, eventlet = sys.modules.get("gevent.monkey"), sys.modules.get("eventlet.patcher")
    if gevent and gevent.is_module_patched("threading"):
        raise _without_threads("gevent")
    if eventlet and eventlet.is_monkey_patched("thread"):
        raise _without_threads("eventlet")


def _without_threads(library: str) -> RuntimeError:
    return RuntimeError(
        f"This client needs real threads, which {library} has replaced, so nothing was sent. Use threaded workers, "
        'such as "gunicorn -k gthread" or "celery -P threads", or call the HTTP API.'
    )
