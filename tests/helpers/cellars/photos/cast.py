"""Labels and photos for the tests. Only test_reader.py runs the models; here a worker is told what a photo shows."""

import io
from unittest.mock import patch

from django.core.files.uploadedfile import SimpleUploadedFile
from django.test import Client
from PIL import Image

from jobs.testing import run_pending
from tests.helpers.cast import described, wine
from winecellar.cellars.photos import reader
from winecellar.cellars.photos.reading import LabelLine, PhotoReading

READING = "tasks-labels-default"  # the subscription
SIZES = {"*": 1.0, "-": 0.25}
MONTROSE = "*CHATEAU MONTROSE|2016|Saint-Estèphe|-Grand cru classé en 1855"


def lines(label):
    """Reads “*TALL|middle|-small”."""
    return [LabelLine(text.lstrip("*-"), SIZES.get(text[0], 0.5)) for text in label.split("|") if text]


def listed(*names, **fields):
    """Makes searchable wines of “producer: name”."""
    wines = []
    for number, text in enumerate(names):
        producer, _, name = text.rpartition(": ")
        wines.append(wine(f"label{number}", name=name, producer=producer, **{"region": "", "colour": "", **fields}))
    return indexed(*wines)


def indexed(*wines):
    described(*wines)
    run_pending("search-index")
    return wines


def as_file(picture, file_format="JPEG", **options):
    file = io.BytesIO()
    picture.save(file, file_format, **options)
    return file.getvalue()


BLANK = as_file(Image.new("RGB", (90, 120), "white"))


def upload(client: Client, file=BLANK):
    return client.post("/cellar/photos", {"photo": SimpleUploadedFile("IMG_0001.jpg", file)})


def reading(label=MONTROSE, barcode=""):
    """Returns a context in which each photo shows this label."""
    return patch.object(reader, "read_photo", return_value=PhotoReading(lines(label), barcode, b"small", b"large"))


def photograph(client: Client, label=MONTROSE, barcode=""):
    """Returns the address of a photo that was read."""
    address = upload(client)["Location"]
    with reading(label, barcode):
        run_pending(READING)
    return address
