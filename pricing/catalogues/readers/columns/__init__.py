"""Step 2, columns: decides what each column of a sheet is. Begin with `layout.py`.

kinds           defines the kinds of columns, with their names
scanned_sheet   reads the sheet to its end
guesses         recognises its columns, with `counts`, `drinks`, `names` and `tags` for the hard kinds
price_choice    chooses the price, and decides whether it is for a bottle or a case
saved_choices   reads what a person has chosen
layout          adds the merchant's settings and choices
"""
