"""A data directory in memory, which can be written to disk intact or damaged."""

import pathlib
import re
import shutil

BLOCK = 4096


class Image:
    """The files of a directory. Blocks of zeros are kept as holes, so that preallocated files cost nothing."""

    def __init__(self, directory):
        self.files = {}
        for path in sorted(pathlib.Path(directory).rglob("*")):
            if path.is_file():
                data = path.read_bytes()
                self.files[str(path.relative_to(directory))] = (len(data), list(extents(data)))

    def written(self, name):
        """Returns the offset behind the last byte that is not zero."""
        _, pieces = self.files[name]
        return pieces[-1][0] + len(pieces[-1][1].rstrip(b"\0")) if pieces else 0

    def kinds(self):
        """Returns the file names by kind. Names that differ only in numbers are of one kind."""
        kinds = {}
        for name in self.files:
            kinds.setdefault(re.sub(r"\d+|[0-9a-f]{8,}", "#", name), []).append(name)
        return kinds

    def find(self, name, text):
        """Yields the offsets of a text in a file."""
        for offset, piece in self.files[name][1]:
            at = piece.find(text)
            while at >= 0:
                yield offset + at
                at = piece.find(text, at + 1)

    def write_to(self, directory, damage=None):
        """Replaces the contents of `directory` with these files, one of them damaged."""
        shutil.rmtree(directory, ignore_errors=True)
        for name, (size, pieces) in self.files.items():
            path = pathlib.Path(directory) / name
            path.parent.mkdir(parents=True, exist_ok=True)
            with open(path, "wb", buffering=0) as file:
                for offset, piece in pieces:
                    file.seek(offset)
                    file.write(piece)
                file.truncate(size)
                if damage and damage.name == name:
                    damage.apply(file)


class Damage:
    """A flipped bit in a file, or the truncation of the file at an offset."""

    def __init__(self, name, offset, bit=None):
        self.name, self.offset, self.bit = name, offset, bit

    def __str__(self):
        return f"{self.name}@{self.offset}" + ("" if self.bit is None else f"^{self.bit}")

    @classmethod
    def parse(cls, text):
        name, offset, bit = re.fullmatch(r"(.*)@(\d+)(?:\^(\d))?", text).groups()
        return cls(name, int(offset), None if bit is None else int(bit))

    def apply(self, file):
        if self.bit is None:
            file.truncate(self.offset)
            return
        with open(file.name, "rb") as same:
            same.seek(self.offset)
            byte = same.read(1)[0]
        file.seek(self.offset)
        file.write(bytes([byte ^ (1 << self.bit)]))


def extents(data):
    """Yields (offset, bytes) of the runs of blocks that are not all zero."""
    zeros, start = bytes(BLOCK), None
    for at in range(0, len(data), BLOCK):
        empty = data[at : at + BLOCK] == zeros[: len(data) - at]
        if not empty and start is None:
            start = at
        if empty and start is not None:
            yield start, data[start:at]
            start = None
    if start is not None:
        yield start, data[start:]
