"""What disks, power cuts and failed copies do to files. Each function changes the file that it is given."""

import struct

from files import PAGE, list_elements, read_buckets, read_meta


def lose_writes(random, file, earlier):
    """Each page keeps one of the contents that it has had since the first of the earlier files."""
    share = random.choice([0.1, 0.5, 0.5, 0.9])
    for number in range(file.count_pages()):
        if earlier[0].page(number) != file.page(number) and random.random() < share:
            file.write(number * PAGE, random.choice(earlier).page(number))


def list_used_pages(file):
    pages = []
    read_buckets(file, pages)
    return pages


def list_loose_values(file):
    """The values on all leaves, whether a tree reaches them or not."""
    values = set()
    for number in range(2, file.count_pages()):
        own, flags, _, overflow = struct.unpack_from("<QHHI", file.page(number))
        if (own, flags) == (number, 2):
            values.update(value for _, value in list_elements(file.read(number * PAGE, (1 + overflow) * PAGE)))
    return values


def zero_pages(random, file, sound):
    for number in random.choices(list_used_pages(sound), k=random.randint(1, 5)):
        file.write(number * PAGE, bytes(PAGE))


def zero_run(random, file, _):
    file.write(random.randrange(file.count_pages() + 1) * PAGE, bytes(random.randint(2, 32) * PAGE))
    file.cut(file.length)


def zero_metas(random, file, _):
    file.write(0, bytes(random.choice([2, 2, 3, 16]) * PAGE))


def zero_top(random, file, sound):
    """The list of buckets, or a branch."""
    branches = [number for number in list_used_pages(sound) if sound.page(number)[8] == 1]
    file.write(random.choice([read_meta(sound), *branches]) * PAGE, bytes(PAGE))


def misplace_page(random, file, sound):
    """A page keeps what it had in an earlier life: a well-formed page of another part of the tree."""
    pages = [number for number in list_used_pages(sound) if not struct.unpack_from("<I", sound.page(number), 12)[0]]
    tops = [number for number in pages if sound.page(number)[8] == 1] + [read_meta(sound)]
    target = random.choice(random.choice([pages, tops]))
    file.write(target * PAGE + 8, sound.page(random.choice(pages))[8:])


def cut(random, file, _=None):
    file.cut(random.randrange(len(file.data) + 1))


def zero_all(_random, file, _=None):
    file.data.clear()


def scramble(random, file, start=0):
    """Changed bytes, or a lost sector, with records after it."""
    offset = random.randrange(start, max(start + 1, len(file.data) - 2000))
    file.write(offset, random.choice([bytes(512), random.randbytes(1), random.randbytes(100)]))


PAGE_DAMAGES = [zero_pages, zero_pages, zero_run, zero_metas, zero_top, misplace_page, misplace_page, cut]
