"""Turns the results into a Markdown table and an SVG chart. Each figure is the median of the rounds."""
import statistics
from typing import TypedDict

from workloads import LARGE_FILES, REST_SECONDS, WARM_UP_EDITS


class Column(TypedDict):
    title: str
    version: str
    setup: str
    rounds: list[dict[str, float]]


class Results(TypedDict):
    date: str
    machine: str
    edits: int
    files: int
    tree_bytes: int
    large_mib: int
    systems: list[Column]


def labels(results: Results) -> dict[str, str]:
    return {"edit": "overwriting a small file after the start", "warm": f"overwriting it after {WARM_UP_EDITS} more edits",
            "copy": f"copying {results['files']:,} files",
            "update": "replacing a fifth of the files", "delete": "deleting the files",
            "large": f"copying a file of {results['large_mib']} MiB", "byte": "changing one byte in that file"}


def median(system: Column, key: str) -> float:
    return statistics.median(figures[key] for figures in system["rounds"])


def with_unit(value: float, key: str) -> str:
    if key.endswith("bytes"):
        value, unit = (value / 1e6, "MB") if value >= 1e6 else (value / 1e3, "kB")
    else:
        value, unit = (value, "s") if value >= 1 else (value * 1e3, "ms")
    return f"{value:,.{1 if 0 < value < 9.95 else 0}f} {unit}"


def table(results: Results, heading: str, rows: dict[str, list[str]]) -> str:
    """Each row maps its label to the keys of the figures in its cells."""
    systems = results["systems"]
    lines = [[heading, *(f"{system['title']} {system['version']}" for system in systems)], ["---"] * (len(systems) + 1)]
    for label, keys in rows.items():
        lines.append([label, *(", ".join(with_unit(median(system, key), key) for key in keys) for system in systems)])
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def markdown(results: Results) -> str:
    names, rounds = labels(results), len(results["systems"][0]["rounds"])
    remarks = {"edit": " (median, maximum)", "warm": " (median, maximum)", "byte": " (time, bytes sent)"}
    second_keys = {"edit": ["edit_max_seconds"], "warm": ["warm_max_seconds"], "byte": ["byte_sent_bytes"]}
    times, costs = {}, {}
    for name, label in names.items():
        times[label + remarks.get(name, "")] = [f"{name}_seconds", *second_keys.get(name, [])]
        costs[f"CPU time for {label}" + (f", {results['edits']} times" if name in ("edit", "warm") else "")] = [f"{name}_cpu_seconds"]
    costs |= {"peak memory (RSS)": ["peak_rss_bytes"], "idle memory (RSS) after copying the files": ["idle_rss_bytes"],
              f"private memory {REST_SECONDS} s after copying the files": ["rested_private_bytes"]}
    return "\n\n".join([
        table(results, "time until both other folders have the change", times),
        table(results, "total of all three servers", costs),
        f"Measured on {results['date']} on one machine with {results['machine']}. "
        f"Each figure is {f'the median of {rounds} rounds' if rounds > 1 else 'from a single round'}. "
        f"A round takes the median of {len(LARGE_FILES)} large files. "
        f"The {results['files']:,} files had {with_unit(results['tree_bytes'], 'bytes')} in total.",
        "\n".join(f"- {system['title']}: {system['setup']}." for system in results["systems"])])


def chart(results: Results) -> str:
    """Each workload has its own linear scale. The chart has its own background, so it is readable on any page."""
    shapes, y = ['<text x="12" y="22" fill="#57606a">Time until both other folders have the change</text>'], 26
    for name, label in labels(results).items():
        y += 26
        shapes.append(f'<text x="12" y="{y}" font-weight="bold">{label}</text>')
        times = {system["title"]: median(system, f"{name}_seconds") for system in results["systems"]}
        for title, seconds in times.items():
            y += 17
            width = max(1, round(200 * seconds / max(times.values())))
            color = "#0969da" if title == "Lockstep" else "#8c959f"
            shapes.append(f'<text x="12" y="{y}">{title}</text>'
                          f'<rect x="88" y="{y - 11}" width="{width}" height="13" fill="{color}"/>'
                          f'<text x="{93 + width}" y="{y}">{with_unit(seconds, "seconds")}</text>')
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="360" height="{y + 14}" viewBox="0 0 360 {y + 14}" role="img"'
        ' font-family="sans-serif" font-size="13" fill="#1f2328">',
        "<title>Replication time for each workload. Shorter bars are better.</title>",
        '<rect width="100%" height="100%" rx="6" fill="#f6f8fa"/>', *shapes, "</svg>\n"])
