"""Reads the files in recorded/."""

import gzip
import json
from pathlib import Path


def recorded(name):
    """Return the decoded lines of a recording."""
    content = gzip.decompress((Path(__file__).parent / f"recorded/{name}.jsonl.gz").read_bytes())
    return [json.loads(line) for line in content.splitlines()]


def differing(parse, lines):
    """Return the lines of Go's answers for which `parse` gives another answer. A ValueError stands for null."""

    def answer(texts):
        try:
            return parse(*texts)
        except ValueError:
            return None

    return [line for line in lines if answer(line[:-1]) != line[-1]]
