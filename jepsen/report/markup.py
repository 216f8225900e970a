"""HTML from parts. A plain string is always text; only this module makes markup of it."""
import html
from collections.abc import Iterable, Sequence


class Markup(str):
    """Escaped already."""


def join(parts: Iterable[str]) -> Markup:
    return Markup("".join(part if isinstance(part, Markup) else html.escape(part) for part in parts))


def tag(name: str, *parts: str, **attributes: str) -> Markup:
    """'name' may carry classes: "p.note"."""
    name, *classes = name.split(".")
    if classes:
        attributes["class"] = " ".join(classes)
    opening = "".join(f' {key}="{html.escape(value)}"' for key, value in attributes.items())
    return Markup(f"<{name}{opening}>{join(parts)}</{name}>")


def table(heads: Sequence[str], rows: Iterable[Sequence[str]], numbers: Sequence[int] = ()) -> Markup:
    """'numbers': the columns that align right. Each cell knows its head: a phone shows a row as a card."""
    classes = [".number" if column in numbers else "" for column in range(len(heads))]
    top = tag("tr", *(tag("th" + name, head) for name, head in zip(classes, heads)))
    body = (tag("tr", *(tag("td" + name, cell, **{"data-head": head})
                        for name, head, cell in zip(classes, heads, row, strict=True))) for row in rows)
    return tag("div.table", tag("table", tag("thead", top), tag("tbody", *body)))
