"""Draws docs/figures.svg and fills the README's benchmark table, both from the main table of docs/figures.md."""

import argparse
import math
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
SECTION = "Throughput and latency compared with RabbitMQ"
TRANSIENT = "throughput, transient 1 KiB messages, individual acks"
PERSISTENT = "throughput, persistent 1 KiB messages, 100 confirms in flight"
MIRRORED = "mirrored queue throughput, 3 nodes, 100 confirms in flight"
# The labels of the chart and of the README, by the first cell of their row in the table.
BARS = {
    "startup time, until the first connection is accepted": "startup time",
    "resident memory of an idle node": "memory of an idle node",
    TRANSIENT: "transient 1 KiB, individual acks",
    PERSISTENT: "persistent, 100 confirms in flight",
    MIRRORED: "mirrored queue, 100 confirms in flight",
    "mirrored queue failover time, from kill -9 of the owner to the next confirm": "mirrored queue failover time",
    "quorum queue failover time, from kill -9 of the owner to the next confirm": "quorum queue failover time",
}
README_ROWS = {
    TRANSIENT: "Transient messages with consumer acknowledgements",
    PERSISTENT: "Persistent messages with 100 publisher confirms in flight",
    MIRRORED: "Persistent, confirmed, and mirrored across three nodes",
}
WIDTH, TOP, ROW_HEIGHT, EQUAL_X, DECADE = 800, 74, 26, 320, 175
# The chart has its own background, because a page may be dark while the browser prefers light.
STYLE = """text{font:14px sans-serif;fill:#1f2328}.paper{fill:#fff}.note{fill:#59636e;font-size:12px}line{stroke:#d1d9e0}
.ahead{fill:#0969da}.behind{fill:#bc4c00}@media(prefers-color-scheme:dark){text{fill:#e6edf3}.paper{fill:#0d1117}.note{fill:#9198a1}
line{stroke:#3d444d}.ahead{fill:#4493f8}.behind{fill:#f0883e}}"""


def results():
    """Returns the unit, Warren's median, the median of RabbitMQ 3.13.7 and their ratio, by benchmark."""
    section = (ROOT / "docs/figures.md").read_text().partition(f"\n## {SECTION}\n")[2].partition("\n#")[0]
    text, number, ignored = r" ([^|]*) \|", r" ([\d,.]+)[^|]*\|", r"[^|]*\|"
    rows = re.findall(r"^\|" + text * 2 + number * 2 + ignored + number, section, re.MULTILINE)
    return {name: (unit, *(float(value.replace(",", "")) for value in values)) for name, unit, *values in rows}


def rounded(value, digits):
    return f"{float(f'{value:.{digits}g}'):,.10g}"


def x_of(ratio):
    return round(EQUAL_X + DECADE * math.log10(ratio))


def chart(found):
    bottom = TOP + len(BARS) * ROW_HEIGHT
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {bottom + 34}" width="{WIDTH}"><style>{STYLE}</style>',
        '<rect class="paper" width="100%" height="100%" rx="6"/>',
        '<text x="16" y="28" style="font-weight:bold">Warren compared with RabbitMQ 3.13.7, on two cores</text>',
        '<text class="note" x="16" y="48">Ratio to RabbitMQ, on a logarithmic scale. Above 1, Warren is faster or uses fewer resources.</text>',
    ]
    for tick in (1, 10, 100):
        parts.append(f'<line x1="{x_of(tick)}" x2="{x_of(tick)}" y1="{TOP - 6}" y2="{bottom}"/>')
        parts.append(f'<text class="note" x="{x_of(tick)}" y="{bottom + 18}" text-anchor="middle">{tick} ×</text>')
    for row, name in enumerate(sorted(BARS, key=lambda name: -found[name][3])):
        ratio, y = found[name][3], TOP + row * ROW_HEIGHT
        left, right = sorted((EQUAL_X, x_of(ratio)))
        parts.append(f'<text x="16" y="{y + 14}">{BARS[name]}</text>')
        parts.append(
            f'<rect class="{"ahead" if ratio >= 1 else "behind"}" x="{left}" y="{y}" width="{right - left}" height="18"/>'
        )
        parts.append(f'<text x="{right + 6}" y="{y + 14}">{rounded(ratio, 2)}</text>')
    return "\n".join([*parts, "</svg>\n"])


def readme(found):
    text = (ROOT / "README.md").read_text()
    for name, label in README_ROWS.items():
        unit, *medians, ratio = found[name]
        cells = " | ".join(rounded(median, 3) + ("/s" if unit.endswith("/s") else f" {unit}") for median in medians)
        row = f"| {label} | {rounded(ratio, 2)} × | {cells} |"
        text, count = re.subn(rf"^\| {re.escape(label)} \|.*$", row, text, flags=re.MULTILINE)
        if count != 1:
            sys.exit(f"chart.py: README.md needs one row '{label}'")
    return text


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if a file would change")
    checks, found = parser.parse_args().check, results()
    if missing := sorted((BARS.keys() | README_ROWS.keys()) - found.keys()):
        sys.exit(f"chart.py: the section '{SECTION}' of docs/figures.md lacks the rows {missing}")
    for name, text in (("docs/figures.svg", chart(found)), ("README.md", readme(found))):
        if not checks:
            (ROOT / name).write_text(text)
        elif (ROOT / name).read_text() != text:
            sys.exit(f"FAIL {name}: differs from docs/figures.md; run python3 -m tests.bench.figures.chart")


if __name__ == "__main__":
    main()
