"""Runs PaddleOCR's two models: one marks the pixels of text, and one reads a line. Only ocr.py imports it.

The files are those of the package RapidOCR, whose own code we do not use: importing it takes longer than reading a
label, and it downloads models that it misses.
"""

from __future__ import annotations

from importlib.metadata import distribution
from typing import Any

import cv2
import numpy as np
import onnxruntime
from PIL import Image

DETECTOR, RECOGNIZER = "PP-OCRv6_det_small.onnx", "PP-OCRv6_rec_small.onnx"  # pyproject.toml pins their version
GRID = 32  # the detector's sides are multiples of this
MEAN, DEVIATION = (0.485, 0.456, 0.406), (0.229, 0.224, 0.225)  # of its training pictures
TEXT_FROM = 0.2  # low, since ornate letters are marked faintly. What is no text turns out illegible
MIN_MARK = 3  # pixels
GROWTH = 1.6  # the detector marks only the middle of a line
STRIP_HEIGHT = 48  # the recognizer's
MIN_STRIP_WIDTH = 128

Point = tuple[float, float]


class TextModels:
    def __init__(self) -> None:
        self.detector, self.recognizer = _load(DETECTOR), _load(RECOGNIZER)
        letters = self.recognizer.get_modelmeta().custom_metadata_map["character"].splitlines()
        self.alphabet: list[str] = ["", *letters, " "]

    def find_rectangles(self, picture: Image.Image, *, size: int) -> list[list[Point]]:
        """Returns the corners of each line, clockwise. Looks at a copy of the picture that is at most `size` large."""
        scale = min(size / max(picture.size), 1)
        width, height = (max(round(side * scale / GRID), 1) * GRID for side in picture.size)
        small = picture.resize((width, height), Image.Resampling.BILINEAR)
        (likelihood,) = _run(self.detector, (_to_array(small) - MEAN) / DEVIATION)
        outlines, _ = cv2.findContours(
            (likelihood > TEXT_FROM).astype(np.uint8), cv2.RETR_LIST, cv2.CHAIN_APPROX_SIMPLE
        )
        rectangles = []
        for centre, (across, down), angle in map(cv2.minAreaRect, outlines):
            if min(across, down) >= MIN_MARK:
                margins = GROWTH * across * down / (across + down)
                corners = cv2.boxPoints((centre, (across + margins, down + margins), angle)).tolist()
                rectangles.append([(x * picture.width / width, y * picture.height / height) for x, y in corners])
        return rectangles

    def read_strip(self, strip: Image.Image) -> tuple[str, float]:
        """Returns the text of a line that is STRIP_HEIGHT high, and the mean confidence in its letters."""
        padding = ((0, 0), (0, max(MIN_STRIP_WIDTH - strip.width, 0)), (0, 0))
        likelihoods = _run(self.recognizer, np.pad(2 * _to_array(strip) - 1, padding))
        # Each column has a letter or a gap. A letter that is several columns wide counts once.
        best = likelihoods.argmax(axis=1)
        begins_letter = (best != 0) & (np.diff(best, prepend=0) != 0)
        if not begins_letter.any():
            return "", 0
        text = "".join(self.alphabet[number] for number in best[begins_letter])
        return text.strip(), float(likelihoods.max(axis=1)[begins_letter].mean())


def _load(name: str) -> Any:
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    path = distribution("rapidocr").locate_file(f"rapidocr/models/{name}")
    return onnxruntime.InferenceSession(str(path), options, providers=["CPUExecutionProvider"])


def _to_array(picture: Image.Image) -> Any:
    """Returns blue, green and red from 0 to 1."""
    return np.asarray(picture, dtype=np.float32)[:, :, ::-1] / 255


def _run(model: Any, pixels: Any) -> Any:
    batch = pixels.transpose(2, 0, 1)[np.newaxis].astype(np.float32)
    (output,) = model.run(None, {model.get_inputs()[0].name: batch})
    return output[0]
