# SPDX-License-Identifier: Apache-2.0
"""The lines of the table that tools/bench/everyday prints, and their three formats."""
import json
import statistics
from collections.abc import Iterator
from dataclasses import asdict, dataclass

HEADINGS = ("Row", "Measure", "boato", "Compared with", "Ratio", "Goal", "Met")


@dataclass(frozen=True)
class Line:
    """`ours` and `theirs` have a figure for each turn. Without `other`, the goal applies to boato's figure itself."""

    title: str
    unit: str
    ours: list[float]
    other: str | None = None
    theirs: list[float] | None = None
    goal: float | None = None
    more_is_better: bool = False
    signed: bool = True

    def ratio(self) -> float | None:
        theirs = statistics.median(self.theirs) if self.theirs else 0
        return statistics.median(self.ours) / theirs if theirs else None

    def meets_goal(self) -> bool | None:
        figure = self.ratio() if self.other else statistics.median(self.ours)
        if figure is None or self.goal is None:
            return None
        printed = round(figure, 2)
        return printed >= self.goal if self.more_is_better else printed <= self.goal


def amount(figures: list[float], unit: str) -> str:
    median = statistics.median(figures)
    return f"{median:,.{0 if median >= 100 else 1 if median >= 10 else 2}f} {unit}".rstrip()


def cells(row: int, line: Line) -> tuple[str, ...]:
    ratio = line.ratio()
    return (str(row), line.title, amount(line.ours, line.unit),
            f"{line.other}: {amount(line.theirs, line.unit) if line.theirs else 'not run'}" if line.other else "",
            "" if ratio is None else f"{ratio:.2f}",
            "" if line.goal is None else f"{'≥' if line.more_is_better else '≤'} {line.goal:g}",
            {True: "yes", False: "no", None: ""}[line.meets_goal()])


def sections(lines: list[tuple[int, Line]]) -> Iterator[tuple[str, list[tuple[str, ...]]]]:
    for title, signed in (("Signed topics", True), ("Unsigned topics", False)):
        if rows := [cells(row, line) for row, line in lines if line.signed == signed]:
            yield title, rows


def as_text(lines: list[tuple[int, Line]]) -> Iterator[str]:
    for title, rows in sections(lines):
        widths = [max(map(len, column)) for column in zip(HEADINGS, *rows)]
        yield f"\n{title}"
        for row in (HEADINGS, *rows):
            yield "  ".join(f"{cell:{side}{width}}" for cell, side, width in zip(row, "><>>>><", widths)).rstrip()


def as_markdown(lines: list[tuple[int, Line]]) -> Iterator[str]:
    for title, rows in sections(lines):
        yield f"\n{title}:\n"
        for row in (HEADINGS, ("---:", "---", "---:", "---:", "---:", "---:", "---"), *rows):
            yield f"| {' | '.join(row)} |"


def as_json(lines: list[tuple[int, Line]]) -> Iterator[str]:
    for row, line in lines:
        yield json.dumps({"row": row, **asdict(line), "median": statistics.median(line.ours), "ratio": line.ratio(),
                          "met": line.meets_goal()})
