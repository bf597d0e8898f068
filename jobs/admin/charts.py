"""Draws the charts of the admin as SVG: a subscription's last hours, the durations of a job's runs, and sparklines."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from statistics import median

from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString

from jobs.lib.time_format import span
from jobs.metrics.calculations import HistoryPoint

CHART_WIDTH, CHART_HEIGHT = 1000, 60  # the browser stretches the chart, but not the width of its lines
MINUTE = timedelta(minutes=1)


@dataclass(frozen=True, slots=True)
class QueueChart:
    """SVG paths: the waiting time as a line, and the depth as an area with its own scale.

    `promise` is the height of the line for the promised waiting time.
    """

    wait: str
    depth: str
    promise: float
    description: str
    width: int = CHART_WIDTH
    height: int = CHART_HEIGHT


def draw_queue_chart(
    points: Sequence[HistoryPoint], *, since: datetime, until: datetime, promise: timedelta
) -> QueueChart:
    """Draws one subscription's minutes, oldest first. Minutes without a count leave a gap."""
    counted = [point for point in points if point.depth is not None]
    waits = [point.due_seconds or 0 for point in counted]
    depths = [point.depth or 0 for point in counted]
    max_wait = max([*waits, 1.2 * promise.total_seconds()])
    max_depth = max([*depths, 1])

    def x(time: datetime) -> float:
        return round((time - since) / (until - since) * CHART_WIDTH, 1)

    def y(value: float, maximum: float) -> float:
        return round((1 - value / maximum) * (CHART_HEIGHT - 2) + 1, 1)

    wait, depth = "", ""
    for run in _split_at_gaps(counted):
        start, end = x(run[0].minute), x(run[-1].minute) + 1
        wait += "M" + "L".join(f"{x(p.minute):g} {y(p.due_seconds or 0, max_wait):g}" for p in run) + f"H{end:g}"
        line = "L".join(f"{x(p.minute):g} {y(p.depth or 0, max_depth):g}" for p in run)
        depth += f"M{start:g} {CHART_HEIGHT}L{line}H{end:g}V{CHART_HEIGHT}Z"
    hours = span(until - since)
    if not counted:
        return QueueChart(wait, depth, y(promise.total_seconds(), max_wait), f"No data for the last {hours}.")
    worst = max(range(len(counted)), key=lambda index: waits[index])
    longest = span(timedelta(seconds=waits[worst])) if waits[worst] >= 1 else "under a second"
    description = (
        f"Last {hours}: the longest wait was {longest}, at {counted[worst].minute:%H:%M} UTC, and at most "
        f"{max(depths):,} messages waited. There is data for {len(counted)} of {int((until - since) / MINUTE)} minutes."
    )
    return QueueChart(wait, depth, y(promise.total_seconds(), max_wait), description)


def _split_at_gaps(points: Sequence[HistoryPoint]) -> list[list[HistoryPoint]]:
    """Splits the minutes into runs. A single missing minute is no gap."""
    runs: list[list[HistoryPoint]] = []
    for point in points:
        if runs and point.minute - runs[-1][-1].minute <= 2 * MINUTE:
            runs[-1].append(point)
        else:
            runs.append([point])
    return runs


def draw_durations(runs: Sequence[tuple[timedelta | None, str]]) -> SafeString | str:
    """Draws a bar for each run, oldest first. The description of a run is the tooltip of its bar."""
    ended = [(duration, description) for duration, description in runs if duration is not None]
    if not ended:
        return "No run has ended yet."
    durations = [duration for duration, _ in ended]
    longest = max(durations) or timedelta(milliseconds=1)
    bars = _draw_bars(
        [max(duration / longest * 60, 1.0) for duration in durations],
        chart_height=60,
        step=10,
        tooltips=[f"{description}: {span(duration)}" for duration, description in ended],
    )
    median_duration = timedelta(seconds=median(duration.total_seconds() for duration in durations))
    summary = f"Last {len(ended)} runs: median {span(median_duration)}, longest {span(longest)}."
    svg = '<svg width="{}" height="60" role="img" aria-label="{}">{}</svg><p>{}</p>'
    return format_html(svg, len(ended) * 10, summary, bars, summary)


def sparkline(hours: Sequence[int]) -> SafeString:
    """Draws a bar for each hour's count, oldest first."""
    highest = max(hours, default=0) or 1
    heights = [max(count / highest * 24, 1.0) if count else 0.4 for count in hours]
    summary = f"{sum(hours):,} in the last {len(hours)} hours, {hours[-1] if hours else 0:,} in the current hour"
    svg = '<svg class="dl-spark" width="{}" height="24" role="img" aria-label="{}"><title>{}</title>{}</svg>'
    return format_html(svg, len(hours) * 5, summary, summary, _draw_bars(heights, chart_height=24, step=5))


def _draw_bars(heights: Sequence[float], *, chart_height: int, step: int, tooltips: Sequence[str] = ()) -> SafeString:
    titles = [format_html("<title>{}</title>", tooltip) for tooltip in tooltips] or [SafeString()] * len(heights)
    return format_html_join(
        "",
        '<rect x="{}" y="{}" width="{}" height="{}" fill="currentColor">{}</rect>',
        (
            (index * step, f"{chart_height - height:.1f}", step * 4 // 5, f"{height:.1f}", title)
            for index, (height, title) in enumerate(zip(heights, titles, strict=True))
        ),
    )
