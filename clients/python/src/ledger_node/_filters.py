"""Refuses an optional argument that is given but empty.

Such a value usually comes from a variable that was never set. On the wire, it cannot be told from an omitted argument,
so an empty filter would select every customer.
"""

import inspect
from collections.abc import Callable, Iterator, Sized
from functools import wraps

from ._values import OMITTED

# The caller's own data, lists in which nothing means nothing, and the positions that a loop does not have at first.
_MAY_BE_EMPTY = {
    "accept",
    "after",
    "delete_labels",
    "metadata",
    "parameters",
    "rates",
    "spending_limits",
    "token",
}


def refuses_empty_arguments[T](cls: type[T]) -> type[T]:
    """Wraps the public methods that a class defines. An argument may be None only if that is its default."""
    for name, method in list(vars(cls).items()):
        if inspect.isfunction(method) and not name.startswith("_"):
            setattr(cls, name, _wrapped(method))
    return cls


def _wrapped(method: Callable[..., object]) -> Callable[..., object]:
    parameters = inspect.signature(method).parameters
    defaults = {name: each.default for name, each in parameters.items() if each.default is not each.empty}
    positional = [name for name, each in parameters.items() if each.kind is each.POSITIONAL_OR_KEYWORD]

    def checked(name: str, value: object) -> object:
        return _checked(name, value, defaults[name]) if name in defaults and name not in _MAY_BE_EMPTY else value

    @wraps(method)
    def call(*args: object, **kwargs: object) -> object:
        named = (*map(checked, positional, args, strict=False), *args[len(positional) :])
        return method(*named, **{name: checked(name, value) for name, value in kwargs.items()})

    return inspect.markcoroutinefunction(call) if inspect.iscoroutinefunction(method) else call


def _checked(name: str, value: object, default: object) -> object:
    """Returns the value, or the items of an iterator, which can be read only once."""
    if value is OMITTED:
        return default
    if value is None and default is not None:
        raise TypeError(f"The argument {name} is None. Give a value, or leave the argument out.")
    # As a filter, `labels` has another default.
    if name == "labels" and default is None:
        return value
    items: object = list(value) if isinstance(value, Iterator) else value
    content = items.strip() if isinstance(items, str) else items
    if isinstance(content, Sized) and len(content) == 0:
        raise ValueError(f"The argument {name} is empty. Give a value, or leave the argument out.")
    return items
