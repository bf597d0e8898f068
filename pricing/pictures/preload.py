"""Imports what converting a picture needs, for the fork server. The site's own processes do without it.

Pillow loads its formats at their first use, which would be in each fork. To find WebP, it would load all that it has.
"""

from PIL import Image, WebPImagePlugin  # noqa: F401

from pricing.pictures import convert  # noqa: F401

Image.preinit()  # JPEG, PNG and GIF
