"""Finds the wine in a photo of its label, and keeps photos as the pictures of bottles.

The path of a photo:

1. `views/photos.py` and `services.py` store the file and enqueue the task `read_label`.
2. In a worker, `tasks.py` passes it to `reader.py`, which decodes it in a child process. There `ocr.py` finds the
   lines of text and the barcode. The child ends after each photo, and so frees the models.
3. `candidates.py` loads the listed and own wines that share words with the lines, and `ranking.py` orders them.
4. `selectors.py` links each to its page, which a sure match opens at once. `label_details.py` fills the form for an
   unknown wine.

Only `ocr.py`, `text_models.py` and the decoder of HEIC need the extra `labels`, and only the child imports them.
"""
