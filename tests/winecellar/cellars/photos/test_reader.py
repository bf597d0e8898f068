"""Photos are decoded in any format and rotation, and read in a child process."""

import io
import subprocess
import sys

import pytest
from django.core.management import CommandError, call_command
from PIL import ExifTags, Image

from tests.helpers.cast import wine
from tests.helpers.cellars.photos.cast import BLANK, as_file, indexed
from winecellar.cellars.photos import reader
from winecellar.demo.label import SAMPLE_LABEL, draw_label

pytestmark = pytest.mark.labels
TURNED_LEFT = 6  # a camera's note that the picture must be turned clockwise


def from_phone(picture, file_format):
    import pillow_heif

    pillow_heif.register_heif_opener()
    exif = Image.Exif()
    exif[ExifTags.Base.Orientation] = TURNED_LEFT
    exif[ExifTags.Base.Make] = "Alice's phone"
    exif.get_ifd(ExifTags.IFD.GPSInfo)[ExifTags.GPS.GPSLatitude] = (45.0, 15.0, 0.0)
    return as_file(picture.rotate(90, expand=True), file_format, exif=exif.tobytes())


@pytest.mark.parametrize("file_format", reader.SIGNATURES)
def test_each_format_is_decoded_upright(file_format):
    upright = Image.new("RGB", (128, 256), "white")
    upright.paste("black", (0, 0, 128, 64))
    file = from_phone(upright, file_format)
    picture = reader.decode(file, reader.detect_format(file)).convert("L")
    assert picture.size == (128, 256)
    assert picture.getpixel((64, 20)) < 30 < 220 < picture.getpixel((64, 230))


@pytest.mark.slow
def test_a_large_photo_is_scaled_down_before_it_is_read():
    assert reader.decode(as_file(Image.new("L", (4032, 3024))), "JPEG").size == (2016, 1512)


@pytest.mark.parametrize(
    ("file", "error"),
    [
        pytest.param(b"name,vintage\n", "not a photo", id="text"),
        pytest.param(as_file(Image.new("P", (90, 90)), "GIF"), "not a photo", id="GIF"),
        pytest.param(b"\0\0\0\x18ftypmp42" + bytes(99), "not a photo", id="video"),
        pytest.param(BLANK[:-200], "damaged", id="cut off"),
        pytest.param(b"\0\0\0\x18ftypheic" + bytes(99), "damaged", id="broken HEIC"),
        pytest.param(as_file(Image.new("1", (8_000, 8_000)), "PNG"), "more than 51 megapixels", id="huge"),
        pytest.param(as_file(Image.new("RGB", (3_000, 20))), "too small", id="a strip"),
    ],
)
def test_an_unusable_file_is_refused_with_the_reason(file, error):
    with pytest.raises(reader.UnusablePhotoError, match=error):
        reader.decode(file, reader.detect_format(file))


@pytest.mark.slow
def test_a_photo_that_needs_too_much_memory_is_refused(monkeypatch):
    monkeypatch.setattr(reader, "MEMORY_BYTES", 100_000_000)
    with pytest.raises(reader.UnusablePhotoError, match="too long"):
        reader.read_photo(as_file(Image.new("RGB", (6_000, 6_000)), "PNG", compress_level=1))


@pytest.mark.slow
def test_a_label_and_its_barcode_are_read_on_their_side_and_the_picture_has_no_metadata():
    import zxingcpp

    label = draw_label(SAMPLE_LABEL)
    code = zxingcpp.create_barcode("4006381333931", zxingcpp.BarcodeFormat.EAN13).to_image(scale=3)
    label.paste(Image.fromarray(code), (280, 1020))
    result = reader.read_photo(from_phone(label.rotate(90, expand=True), "JPEG"))
    assert tuple(line.text for line in result.lines[:3]) == SAMPLE_LABEL[:3]
    assert result.lines[0].size > result.lines[2].size
    assert result.barcode == "4006381333931"
    picture = Image.open(io.BytesIO(result.large))
    assert (picture.size, dict(picture.getexif())) == ((640, 480), {})
    assert b"Alice" not in result.large + result.small


@pytest.mark.expensive
@pytest.mark.django_db
def test_the_command_prints_the_labels_vintage_first(tmp_path):
    indexed(wine("1", vintage=2015), wine("2", vintage=2016), wine("3", name="La Dame de Montrose"))
    draw_label(SAMPLE_LABEL).rotate(-100, expand=True).save(tmp_path / "label.png", compress_level=1)
    output = io.StringIO()
    call_command("read_label", str(tmp_path / "label.png"), stdout=output)
    assert output.getvalue() == "wn_2\tCh. Montrose 2016\nwn_3\tLa Dame de Montrose 2016\n"


def test_the_command_says_what_is_missing(tmp_path, monkeypatch):
    with pytest.raises(CommandError, match="No such file"):
        call_command("read_label", str(tmp_path / "none.jpg"))
    monkeypatch.setattr(reader, "IS_INSTALLED", False)
    with pytest.raises(CommandError, match="needs the extra `labels`"):
        call_command("read_label", str(tmp_path / "none.jpg"))


@pytest.mark.expensive
def test_web_server_and_worker_load_none_of_the_readers_libraries():
    program = (
        "import sys, django; django.setup(); import winecellar.urls, winecellar.routes;"
        "print([name for name in ('cv2', 'onnxruntime', 'pillow_heif', 'rapidocr', 'zxingcpp') if name in sys.modules])"
    )
    assert subprocess.check_output([sys.executable, "-c", program], text=True) == "[]\n"
