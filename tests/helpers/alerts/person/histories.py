"""Lives through the steps of a person's history, both on the site and in the model."""

from datetime import timedelta

from tests.helpers.alerts.person.expected import ExpectedPerson
from tests.helpers.alerts.person.words import NEVER, OTHER_VINTAGE, PersonsAlert
from tests.helpers.alerts.reference import WEEK, OfferChange

STEP = timedelta(minutes=10)
LONGEST_OUTAGE = timedelta(hours=12)


class PersonsHistory:
    """One person with a few alerts, and one shop. A step that makes no sense does nothing."""

    def __init__(self, site):
        self.site, self.clock = site, site.clock
        self.alerts = {}
        self.stalls_at, self.is_stalled, self.back_at = "", False, None

    def live(self, steps):
        (_, ways, minutes), *others = steps
        self._begin(ways, minutes)
        for number, step in enumerate(others, start=2):
            try:
                self.take(*step)
            except AssertionError as error:
                error.add_note(f"On {self.clock.now:%a %H:%M}, after:\n" + ",\n".join(map(str, steps[:number])))
                raise

    def _begin(self, ways, minutes):
        """Begins so many minutes after the start of a week."""
        self.person = ExpectedPerson(ways)
        monday = self.clock.now - timedelta(days=self.clock.now.weekday())
        self.clock.now = monday.replace(hour=0, minute=0, second=30, microsecond=0) + timedelta(minutes=minutes)
        for way in ways:
            self.site.add_channel(way)

    def take(self, step, *arguments):
        """If the workers have stalled after a price, the person's next step comes before they go on."""
        if self.is_stalled and step not in ("change", "send_list", "sell_out", "wait", "stall"):
            self.clock.now += timedelta(seconds=1)
        else:
            self._pass(STEP)
        getattr(self, step)(*arguments)
        self.is_stalled = bool(self.stalls_at) and step in ("change", "send_list")
        if self.is_stalled:
            self.site.stall(self.stalls_at)
            self.stalls_at = ""
        else:
            self._catch_up()

    def _catch_up(self):
        self.is_stalled = False
        messages = self.site.take_messages()
        self.person.receive(messages, self.clock.now)

    # --- Time ---

    def age(self, minutes):
        """Lets the wines get a history before there are alerts."""
        self.clock.now += timedelta(minutes=minutes)

    def wait(self, minutes):
        self._pass(timedelta(minutes=minutes))

    def _pass(self, period):
        """Stops at each 8 AM, and when the other side is back."""
        if self.is_stalled:
            self._catch_up()
        end = self.clock.now + period
        while self.clock.now < end:
            morning = self.clock.now.replace(hour=8, minute=0, second=0)
            if morning <= self.clock.now:
                morning += timedelta(days=1)
            self.clock.now = min(end, morning, self.back_at or end)
            is_morning = self.clock.now == morning
            if self.back_at and self.back_at <= self.clock.now:
                self.set_away(())
            if self.site.has_due_work():
                self.site.wake()
            self.person.pass_time(self.clock.now)
            self._catch_up()
            if is_morning:
                self.clock.now += timedelta(seconds=1)
                self.site.write_summaries()
                self.person.begin_summary(self.clock.now)
                self._catch_up()

    def stall(self, stage):
        """Lets the workers stop at this stage after the next price."""
        self.stalls_at = stage

    def set_away(self, ways):
        self.person.away = set(ways)
        self.site.set_away(ways)
        self.back_at = (self.back_at or self.clock.now + LONGEST_OUTAGE) if ways else None

    # --- The shop ---

    def change(self, wine, cents):
        self.send_list({wine: cents})

    def send_list(self, prices):
        self.site.send(prices)
        for wine, cents in prices.items():
            if cents != self.person.price(wine):
                self.person.change_price(OfferChange(wine, "shop", cents), self.clock.now)

    def sell_out(self, wine):
        if self.person.price(wine):
            self.site.sell_out(wine)
            self.person.change_price(OfferChange(wine, "shop", None), self.clock.now)

    # --- The person ---

    def create(self, name, target, options):
        if name not in self.alerts and not self._has_search(options.get("search")):
            bottle = name if name in OTHER_VINTAGE else ""
            alert = PersonsAlert(name, (), target, bottle=bottle, created_at=self.clock.now, **options)
            self.alerts[name] = alert
            self.site.create(alert)
            self.person.begin(alert, self.clock.now)

    def edit(self, name, target):
        if (alert := self._find_unexpired(name)) and alert.target != target:
            alert.target = target
            self.site.edit(alert)
            self.person.begin(alert, self.clock.now)

    def tick(self, name, choice):
        """Ticks or unticks an option of an alert for a bottle, or gives a search other words."""
        alert = self._find_unexpired(name)
        if alert and alert.bottle:
            setattr(alert, choice, not getattr(alert, choice))
            self.site.edit(alert)
            self.person.cover(alert, self.clock.now)
        elif alert and not self._has_search(choice):
            alert.search = choice
            self.site.edit(alert)
            self.person.begin(alert, self.clock.now, keeps_unsent=alert.target is None)

    def pause(self, name):
        if alert := self._find(name):
            self.site.pause(name)
            self._note_pause(alert)

    def unsubscribe(self, name):
        if alert := self._find(name):
            self.site.unsubscribe(name)
            self._note_pause(alert)

    def _note_pause(self, alert):
        alert.is_paused, alert.snoozed_until = True, None
        self.person.turn_off(alert)

    def snooze(self, name, minutes):
        if (alert := self._find(name)) and not alert.is_paused:
            alert.snoozed_until = self.clock.now + timedelta(minutes=minutes)
            self.site.snooze(name, timedelta(minutes=minutes))
            self.person.turn_off(alert)

    def delete(self, name):
        if alert := self._find(name):
            alert.deleted_at = self.clock.now
            self.site.delete(name)
            self.person.turn_off(alert)

    def expire(self, name):
        """Gives an alert a last day that ends now."""
        if alert := self._find_unexpired(name):
            self.person.expire(alert, self.clock.now)
            self.site.edit(alert)

    def turn_on(self, name):
        """Restores a deleted alert, removes the last day of an expired one, or resumes a paused or snoozed one."""
        alert, now = self.alerts.get(name), self.clock.now
        if alert is None or alert.is_on(now) or (alert.deleted_at and now - alert.deleted_at >= WEEK):
            return
        if alert.deleted_at:
            alert.deleted_at = None
            self.site.restore(name)
        elif alert.expired_at:
            alert.expired_at = None
            self.site.edit(alert)
        else:
            alert.is_paused, alert.snoozed_until = False, None
            self.site.resume(name)
        self.person.check(alert, now)

    def choose_emails(self, frequency, wants_weekly):
        self.person.frequency, self.person.wants_weekly = frequency, wants_weekly
        self.site.pages.choose_emails(frequency, wants_weekly=wants_weekly)

    def leave(self, scope, stops_the_rest):
        """Unsubscribes from all alerts or from the weekly summary, by the link in an email."""
        person = self.person
        has_another = person.wants_weekly if scope == "alerts" else person.frequency != NEVER
        names_another = self.site.pages.unsubscribe(scope, stops_the_rest=stops_the_rest)
        assert names_another == has_another, "the page does not say which emails go on"
        if scope == "alerts" or stops_the_rest:
            person.frequency = NEVER
        if scope == "digest" or stops_the_rest:
            person.wants_weekly = False

    def change_address(self):
        self.site.pages.change_address()

    def change_currency(self, name):
        """Lets an alert follow to euros, and then gives it its price in dollars again, in which the model counts."""
        if (alert := self._find_unexpired(name)) and alert.target:
            words = self.site.pages.convert(name, "EUR")
            assert "€" in words
            assert f"€{alert.target / 100:.2f} or less" not in words, "dollars were taken for euros"
            self.site.edit(alert)
            self.person.begin(alert, self.clock.now)

    def regret(self, name, action):
        """Pauses or resumes an alert in My alerts, and clicks Undo at once."""
        alert = self._find_unexpired(name)
        if alert and not self.is_stalled:
            is_off = not alert.is_on(self.clock.now)
            before = self.site.pages.read_status(name)
            self.site.pages.act_and_undo(name, action)
            if is_off:
                assert self.site.pages.read_status(name) == before, "Undo has not restored the alert"
            if action == "pause" or is_off:
                self.person.check(alert, self.clock.now)

    def read_pages(self):
        """The model demands the emails of its `frequency`, so the pages must promise these and no others."""
        if self.is_stalled:
            return
        assert self.site.pages.read_promises() <= {self.person.frequency}, "the page promises other emails"
        for name, alert in self.alerts.items():
            if self.person.has_held_news(alert, self.clock.now):
                status = self.site.pages.read_status(name)
                assert "on hold until" in status, f"the page hides that news is held: {status}"
                assert "within 5 minutes" not in status

    def _find(self, name):
        alert = self.alerts.get(name)
        return alert if alert and alert.deleted_at is None else None

    def _find_unexpired(self, name):
        """The form saves no alert whose last day has passed."""
        alert = self._find(name)
        return alert if alert and alert.expired_at is None else None

    def _has_search(self, words):
        return any(alert.search == words for alert in self.alerts.values())
