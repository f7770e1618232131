"""Files in memory, recordings of them, and a reader of bbolt that shares nothing with quorate's."""

import io
import json
import os
import struct
import tarfile
from pathlib import Path

PAGE = 4096


class File:
    """Its bytes without the zeros at their end, which servers allocate by the megabyte."""

    def __init__(self, data, length=None):
        self.data, self.length = bytearray(data.rstrip(b"\0")), len(data) if length is None else length

    def copy(self):
        return File(self.data, self.length)

    def read(self, offset, length):
        return bytes(self.data[offset : offset + length]).ljust(length, b"\0")

    def write(self, offset, data):
        self.data += bytes(max(0, offset - len(self.data)))
        self.data[offset : offset + len(data)] = data

    def cut(self, length):
        self.data, self.length = self.data[:length], length

    def page(self, number):
        return self.read(number * PAGE, PAGE)

    def count_pages(self):
        return -(-len(self.data) // PAGE)


def read_directory(top):
    paths = (path for path in Path(top).rglob("*") if path.is_file() and path.suffix != ".tmp")
    return {str(path.relative_to(top)): File(path.read_bytes()) for path in paths}


def write_directory(top, files):
    for name, file in files.items():
        path = Path(top, name)
        path.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        path.write_bytes(file.data)
        os.truncate(path, file.length)


def select(files, prefix):
    return {name.removeprefix(prefix): file.copy() for name, file in files.items() if name.startswith(prefix)}


def save_recording(path, files, facts):
    about = File(json.dumps(facts | {"lengths": {name: file.length for name, file in files.items()}}).encode())
    with tarfile.open(path, "w:xz") as archive:
        for name, file in sorted(files.items()) + [("facts.json", about)]:
            header = tarfile.TarInfo(name)
            header.size = len(file.data)
            archive.addfile(header, io.BytesIO(file.data))


def load_recording(path):
    with tarfile.open(path) as archive:
        contents = {member.name: archive.extractfile(member).read() for member in archive}
    facts = json.loads(contents.pop("facts.json"))
    return {name: File(data, facts["lengths"][name]) for name, data in contents.items()}, facts


def read_meta(file):
    """The page of the list of buckets."""
    metas = [struct.unpack_from("<I12xQ24xQ", file.page(number), 16) for number in (0, 1)]
    return max((txid, root) for magic, root, txid in metas if magic == 0xED0CDAED)[1]


def list_elements(page):
    for at in range(16, 16 + 16 * struct.unpack_from("<H", page, 10)[0], 16):
        if page[8] == 1:
            yield struct.unpack_from("<Q", page, at + 8)[0]
        else:
            start, key, value = struct.unpack_from("<III", page, at + 4)
            yield page[at + start : at + start + key], page[at + start + key : at + start + key + value]


def walk(file, number, pages):
    """`pages` gets the number of each page."""
    pages.append(number)
    page = file.read(number * PAGE, (1 + struct.unpack_from("<I", file.page(number), 12)[0]) * PAGE)
    for element in list_elements(page):
        yield from walk(file, element, pages) if page[8] == 1 else [element]


def read_buckets(file, pages=None):
    pages = [] if pages is None else pages
    buckets = {}
    for name, value in list(walk(file, read_meta(file), pages)):
        root = struct.unpack_from("<Q", value)[0]
        buckets[name.decode()] = dict(walk(file, root, pages) if root else list_elements(value[16:]))
    return buckets


def read_varint(data, at):
    number = shift = 0
    while data[at] & 0x80:
        number, shift, at = number | (data[at] & 0x7F) << shift, shift + 7, at + 1
    return number | data[at] << shift, at + 1


def read_message(data):
    fields, at = {}, 0
    while at < len(data):
        tag, at = read_varint(data, at)
        fields[tag >> 3], at = read_varint(data, at)
        if tag & 7 == 2:
            fields[tag >> 3], at = data[at : at + fields[tag >> 3]], at + fields[tag >> 3]
    return fields
