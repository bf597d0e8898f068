"""Draws the steps of a person's history. Periods are in minutes, so that printed steps can be pasted into a test."""

import random

from tests.helpers.alerts.person.words import (
    DAILY,
    EMAIL,
    IMMEDIATE,
    NEVER,
    OTHER_VINTAGE,
    PUSH,
    SEARCHES,
    SIMILAR_WINE,
    WEBHOOK,
    WEEKLY,
    WINES,
    find_wines,
)

HOUR = 60
DAY = 24 * HOUR
ALERTS = (*OTHER_VINTAGE, "search", "other search")
TARGETS = (5_000, 5_000, 4_200, None, None)
CENTS = (6_000, 6_000, 5_500, 5_000, 4_500, 4_500, 4_400, 4_000, 3_500)
TURNING_OFF = ("pause", "unsubscribe", "snooze", "delete", "expire")
WEIGHTS = {
    "change": 7,
    "send_list": 6,
    "sell_out": 1,
    "wait": 7,
    "stall": 2,
    "create": 1,
    "edit": 1,
    "tick": 5,
    **dict.fromkeys(TURNING_OFF, 1),
    "choose_emails": 2,
    "set_away": 2,
    "leave": 1,
    "change_address": 1,
    "change_currency": 1,
    "regret": 1,
    "read_pages": 3,
}


def draw_history(seed):
    """Returns the steps for `PersonsHistory.live`."""
    return _Drawing(random.Random(seed)).draw()


class _Drawing:
    """Remembers enough of the steps so far that most further ones have an effect."""

    def __init__(self, dice):
        self.dice = dice
        self.ways = (EMAIL, *dice.choice([(), (), (PUSH,), (WEBHOOK,), (PUSH, WEBHOOK)]))
        self.alerts, self.off, self.wines = [], [], []

    def draw(self):
        dice = self.dice
        steps = [
            ("begin", self.ways, dice.randrange(7 * DAY)),
            ("send_list", {wine: 6_000 for wine in WINES if dice.random() < 0.9}),
            ("age", dice.choice([DAY, 30 * DAY])),
            ("choose_emails", dice.choice([IMMEDIATE, IMMEDIATE, DAILY, DAILY, WEEKLY]), True),
        ]
        for _ in range(dice.randint(1, 3)):
            steps += self._draw_steps("create")
        for name in dice.choices(list(WEIGHTS), list(WEIGHTS.values()), k=dice.randint(8, 16)):
            steps += self._draw_steps(name)
            if self.off and dice.random() < 0.25:
                steps.append(("turn_on", self.off.pop(0)))
        return [*steps, ("wait", dice.choice([2 * DAY, 2 * DAY, 8 * DAY]))]

    def _draw_steps(self, name):
        dice = self.dice
        if name == "stall":
            price, action = dice.choice(["change", "send_list"]), dice.choice(["tick", "tick", "edit", *TURNING_OFF])
            return [("stall", dice.choice(["report", "sending"])), *self._draw_steps(price), *self._draw_steps(action)]
        if name == "set_away":
            ways = tuple(way for way in self.ways if dice.random() < 0.6)
            return [("set_away", ways), *self._draw_steps("send_list")]
        return [(name, *self._draw_arguments(name))]

    def _draw_arguments(self, name):
        dice = self.dice
        match name:
            case "create":
                return self._draw_alert()
            case "change":
                return dice.choice(self.wines), dice.choice(CENTS)
            case "send_list":
                return [{wine: dice.choice(CENTS) for wine in self.wines if dice.random() < 0.8}]
            case "sell_out":
                return [dice.choice(self.wines)]
            case "wait":
                return [dice.choice([HOUR, 7 * HOUR, 7 * HOUR, DAY, DAY, 7 * DAY])]
            case "leave":
                return dice.choice(["alerts", "digest"]), dice.random() < 0.3
            case "change_address" | "read_pages":
                return []
            case "choose_emails":
                return dice.choice([IMMEDIATE, IMMEDIATE, DAILY, DAILY, WEEKLY, NEVER]), dice.random() < 0.7
        return self._draw_action(name, dice.choice(self.alerts))

    def _draw_action(self, name, alert):
        dice = self.dice
        if name in TURNING_OFF:
            self.off.append(alert)
        match name:
            case "edit":
                return alert, dice.choice(TARGETS)
            case "tick" if alert in OTHER_VINTAGE:
                return alert, dice.choice(["any_vintage", "any_vintage", "has_similar"])
            case "tick":
                return alert, self._draw_search()
            case "regret":
                return alert, dice.choice(["pause", "resume"])
            case "snooze":
                return alert, dice.choice([DAY, 7 * DAY])
        return [alert]

    def _draw_alert(self):
        dice = self.dice
        name = dice.choice([each for each in ALERTS if each not in self.alerts] or ALERTS)
        self.alerts.append(name)
        if name in OTHER_VINTAGE:
            self._add_wines([name, OTHER_VINTAGE[name], SIMILAR_WINE[name]])
            options = {"any_vintage": dice.random() < 0.6, "has_similar": dice.random() < 0.2}
        else:
            options = {"search": self._draw_search()}
        return name, dice.choice(TARGETS), options

    def _draw_search(self):
        search = self.dice.choice(SEARCHES)
        self._add_wines(find_wines(search))
        return search

    def _add_wines(self, wines):
        self.wines += [wine for wine in wines if wine not in self.wines]
