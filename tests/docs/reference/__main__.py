"""Writes the reference pages. `make reference` runs this."""

import argparse
from pathlib import Path

from tests.docs.reference.pages import generate
from tests.docs.reference.sources import ROOT

parser = argparse.ArgumentParser(prog="python -m tests.docs.reference", description=__doc__)
parser.add_argument("folder", nargs="?", type=Path, default=ROOT / "docs", help="where to write (default: docs/)")
folder = parser.parse_args().folder
if not folder.is_dir():
    parser.error(f"{folder} is not a folder")
for name, text in generate().items():
    (folder / name).write_text(text, encoding="utf-8", newline="\n")
