"""Translates a compiled Python pattern to a JavaScript regular expression that finds a match in the same strings.

The two dialects give different meanings to the same text: `$`, `.`, `\\w`, `\\Z`, `{,3}`, `[]a]`. So the translation
starts from the tree of Python's own parser.
"""

from __future__ import annotations

import functools
import importlib
import re
import sys
from collections.abc import Iterable
from typing import Any

_parser: Any = importlib.import_module("re._parser" if sys.version_info >= (3, 11) else "sre_parse")

# The content of a character class in JavaScript: with re.ASCII, and without.
_CATEGORIES = {
    "d": ("0-9", r"\p{Nd}"),
    "s": (r"\t-\r ", r"\t-\r\x1c- \x85\p{Z}"),
    "w": ("0-9A-Z_a-z", r"\p{L}\p{N}_"),
}
_CONSTRUCTS = {
    "ATOMIC_GROUP": "an atomic group",
    "POSSESSIVE_REPEAT": "a possessive quantifier",
    "GROUPREF_EXISTS": "a conditional group",
}


class UnsupportedPattern(Exception):
    """A pattern cannot be translated to JavaScript. The message names the construct."""


def to_javascript(pattern: re.Pattern[Any]) -> list[str]:
    """Returns the source and the flags. Raises UnsupportedPattern."""
    if not isinstance(pattern.pattern, str):
        raise UnsupportedPattern("the type bytes, but keys and names are matched as UTF-8 text; compile a str")
    source = _sequence(_parser.parse(pattern.pattern, pattern.flags), pattern.flags, set(), True)
    return [source, "u" if "[" in source or "\\u" in source else ""]


def _sequence(nodes: Iterable[Any], flags: int, groups: set[int], always_runs: bool = False) -> str:
    """Translates a sequence of parsed nodes.

    `groups` collects the groups that take part in every match. Only their backreferences mean the same in
    JavaScript.
    """
    return "".join(_node(str(kind), value, flags, groups, always_runs) for kind, value in nodes)


def _node(kind: str, value: Any, flags: int, groups: set[int], always_runs: bool) -> str:
    if kind == "LITERAL":
        return _class([(kind, value)], flags) if flags & re.IGNORECASE else _character(value)
    if kind == "NOT_LITERAL":
        return _class([("NEGATE", None), ("LITERAL", value)], flags)
    if kind == "IN":
        return _class([(str(name), item) for name, item in value], flags)
    if kind == "ANY":
        return r"[\s\S]" if flags & re.DOTALL else r"[^\n]"
    if kind == "AT":
        return _anchor(str(value), flags)
    if kind == "BRANCH":
        return f"(?:{'|'.join(_sequence(branch, flags, groups) for branch in value[1])})"
    if kind == "SUBPATTERN":
        group, added, removed, nodes = value
        if added & re.UNICODE:
            removed |= re.ASCII
        source = _sequence(nodes, (flags | added) & ~removed, groups, always_runs)
        if always_runs:
            groups.add(group)
        return f"(?:{source})" if group is None else f"({source})"
    if kind in ("MAX_REPEAT", "MIN_REPEAT"):
        least, most, nodes = value
        count = f"{{{least},{'' if most == _parser.MAXREPEAT else most}}}"
        quantifier = {"{0,}": "*", "{1,}": "+", "{0,1}": "?"}.get(count, count)
        return f"(?:{_sequence(nodes, flags, groups)}){quantifier}{'?' if kind == 'MIN_REPEAT' else ''}"
    if kind in ("ASSERT", "ASSERT_NOT"):
        direction, nodes = value
        return f"(?{'<' if direction < 0 else ''}{'=' if kind == 'ASSERT' else '!'}{_sequence(nodes, flags, groups)})"
    if kind == "FAILURE":
        return "(?!)"
    if kind == "GROUPREF":
        if flags & re.IGNORECASE or value not in groups:
            raise UnsupportedPattern("a backreference that ignores case, or to an optional or repeated group")
        return f"(?:\\{value})"
    raise UnsupportedPattern(_CONSTRUCTS.get(kind, kind))


def _anchor(name: str, flags: int) -> str:
    if name == "AT_BEGINNING":
        return r"(?:^|(?<=\n))" if flags & re.MULTILINE else "^"
    if name == "AT_END":
        return r"(?=\n|$)" if flags & re.MULTILINE else r"(?=\n?$)"
    if name in ("AT_BEGINNING_STRING", "AT_END_STRING"):
        return "^" if name == "AT_BEGINNING_STRING" else "$"
    word = f"[{_category('w', flags)}]"
    boundary = f"(?<={word})(?!{word})|(?<!{word})(?={word})"
    if name == "AT_BOUNDARY":
        return f"(?:{boundary})"
    # Before Python 3.14, \B does not match the empty string.
    return f"(?!{boundary})" if re.match(r"\B", "") else f"(?!{boundary}|^$)"


def _class(items: list[tuple[str, Any]], flags: int) -> str:
    """Translates a character class."""
    python, members, complements = "", "", []
    for kind, value in items:
        if kind == "NEGATE":
            python += "^"
        elif kind == "CATEGORY":
            letter = str(value).rpartition("_")[2][0].lower()
            if "_NOT_" in str(value):
                python += f"\\{letter.upper()}"
                complements.append(f"[^{_category(letter, flags)}]")
            else:
                python += f"\\{letter}"
                members += _category(letter, flags)
        else:
            ends = value if kind == "RANGE" else [value]
            python += "-".join(f"\\U{code:08x}" for code in ends)
            members += "-".join(r"\-" if code == ord("-") else _character(code) for code in ends)
    added, removed = _case_changes(f"[{python}]", flags) if flags & re.IGNORECASE else ("", "")
    is_negated = items[0][0] == "NEGATE"
    if not complements and not (added if is_negated else removed):
        return f"[^{members}{removed}]" if is_negated else f"[{members}{added}]"
    union = "|".join([f"[{members}]", *complements])
    source = rf"(?!{union})[\s\S]" if is_negated else f"(?:{union})"
    return f"(?:(?![{removed}]){source}|[{added}])" if added or removed else f"(?:{source})"


def _case_changes(python_class: str, flags: int) -> tuple[str, str]:
    """The characters that re.IGNORECASE adds to a class, and those that it removes."""
    exact, folded = (
        set(re.findall(python_class, _cased_characters(), flags & re.ASCII | case)) for case in (0, re.IGNORECASE)
    )
    added, removed = ("".join(map(_character, sorted(map(ord, part)))) for part in (folded - exact, exact - folded))
    return added, removed


@functools.cache
def _cased_characters() -> str:
    return "".join(one for one in map(chr, range(0x20000)) if one.lower() != one or one.upper() != one)


def _category(letter: str, flags: int) -> str:
    return _CATEGORIES[letter][0 if flags & re.ASCII else 1]


def _character(code: int) -> str:
    if not 0x20 <= code < 0x7F:
        return f"\\u{{{code:x}}}"
    return f"\\{chr(code)}" if chr(code) in "$()*+./?[\\]^{|}" else chr(code)
