"""Step 2, decide: applies one rule to each wine that an alert watches, and saves the notifications that follow.

engine       takes a batch of events through the modules below
loading      loads the offers of its wines
replay       the offers of a wine before and after each event; last_prices keeps them between batches
context      the events of each alert; situations describes each from the batch_offers, and lows from the history
candidates   finds and locks the alerts
watches      pairs them with their wines and with what they remember; first_matches fills a gap in that
rules        the rule (pure), with its `inputs`, its first half in `remembering`, and its `reasons`
store        saves decisions and notifications; memories saves what the alerts remember now
"""
