#!/usr/bin/python3
"""Flips bits in the files of a killed broker, truncates them, and checks which messages the broker serves afterwards.

Messages are published in known batches, the next batch only when the last one is confirmed. So a record on disk belongs
to one batch, and a flipped bit may lose messages of that batch only. A truncated file may lose the batches behind the
cut, and none before it.
"""

import collections
import concurrent.futures
import contextlib
import multiprocessing
import pathlib
import random
import re
import shutil
import subprocess
import sys
import tempfile
import time

from content import BATCHES, Content
from full_disk import MountError, mounted
from image import Damage, Image
from nodes import Node, Tally, parser
from serving import serve

DISK_MB = 96  # small, so that the files of a node are small
SETTINGS = {"disk_free_limit.absolute": "1MB"}
ENDS_WITHIN = 0.5  # seconds for a failed broker to exit
BALLAST_MB = 20  # passed through the broker, so that older messages move to the store
SHOWN = 20  # printed violations of each kind
CHECKS = [
    ("start", "the broker starts and serves clients after any damage"),
    ("wrong", "no wrong body and no unknown message is served"),
    ("repeat", "messages that were delivered before are flagged as redelivered"),
    ("order", "messages stay in order"),
    ("stuck", "no queue counts messages that it does not deliver"),
    ("bound", "only messages in the damaged part are missing"),
]


def arguments():
    options = parser(__doc__)
    options.add_argument("--flips", type=int, default=10000, help="bits to flip, spread over all kinds of files")
    options.add_argument(
        "--truncations", type=int, default=65536, help="last bytes of the newest WAL segment, and of the store's index, at which they are truncated"
    )
    options.add_argument("--sample", type=int, metavar="N", help="try only N of the flips and N of the truncations")
    options.add_argument("--only", default="", metavar="PATTERN", help="kinds of files whose name matches")
    options.add_argument("--jobs", type=int, default=2)
    options.add_argument("--case", type=Damage.parse, metavar="FILE@OFFSET[^BIT]", help="try only this damage and print all results")
    options.add_argument("--keep", type=pathlib.Path, help="copy the prepared data directory to this path")
    return options.parse_args()


def prepare(options, ballast_mb):
    """Returns the image of a data directory with known content, and the content."""
    node = Node(options.bin, "damage", SETTINGS, options.shards)
    content = Content(options.seed, ballast_mb)
    content.publish(node)
    node.kill()
    if options.keep:
        shutil.copytree(node.data, options.keep, dirs_exist_ok=True)
    image = Image(node.data)
    shutil.rmtree(node.folder)
    return image, content


def flips(choose, kinds, image, count):
    """Yields flips of single bits in the written parts of files, equally many for each kind of file."""
    spots = [[(name, image.written(name)) for name in names if image.written(name)] for names in kinds.values()]
    spots = [files for files in spots if files]
    for files in spots:
        for _ in range(count // len(spots)):
            name, end = choose.choices(files, [written for _, written in files])[0]
            yield Damage(name, choose.randrange(end), choose.randrange(8))


def sampled(choose, damages, sample):
    return damages if sample is None else choose.sample(damages, min(sample, len(damages)))


def cases(options, image, content, from_store):
    """Returns all damages to try. With old messages in the store, only the store is damaged: the other run covers the rest."""
    choose = random.Random(f"{options.seed} {from_store}")
    only = "^store/" if from_store else options.only
    kinds = {kind: names for kind, names in image.kinds().items() if re.search(only, kind)}
    flipped = list(flips(choose, kinds, image, options.flips // 2))
    name = "store/index-0.mdb" if from_store else content.newest_wal_file(image)
    end = image.written(name) if name else 0
    cuts = [Damage(name, offset) for offset in range(max(0, end - options.truncations), end + 1)] if name else []
    return sampled(choose, flipped, options.sample) + sampled(choose, cuts, options.sample)


class Trial:
    """Starts a broker on damaged data. Each worker process has one."""

    instance = None

    def __init__(self, options, image, content):
        self.image, self.content = image, content
        self.node = Node(options.bin, "damage", SETTINGS, options.shards)
        self.node.kill()

    @classmethod
    def open(cls, *arguments):
        cls.instance = cls(*arguments)

    def attempt(self, damage):
        self.image.write_to(self.node.data, damage)
        self.node.launch()
        try:
            served, undelivered = serve(self.node)
        except (AssertionError, OSError, RuntimeError) as error:
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.node.process.wait(ENDS_WITHIN)
            state = "runs" if self.node.process.returncode is None else f"ended with {self.node.process.returncode}"
            text = f"{type(error).__name__}: {error}; the broker {state}: {self.node.last_words()[-300:]}"
            return collections.Counter(), [("start", text)]
        finally:
            self.node.kill()
            (self.node.folder / "log").unlink(missing_ok=True)
        counts, violations = self.content.find_violations(served, damage, self.image)
        return counts, violations + ([("stuck", f"{undelivered} counted but not delivered")] if undelivered else [])


def attempt(damage):
    return damage, *Trial.instance.attempt(damage)


class Report:
    def __init__(self):
        self.violations = collections.defaultdict(list)
        self.rows = collections.defaultdict(collections.Counter)

    def add(self, damage, counts, violations):
        row = self.rows["cut" if damage.bit is None else "flip", re.sub(r"\d+", "#", damage.name)]
        row["tried"] += 1
        row["with loss"] += counts["missing"] > 0
        row["most missing"] = max(row["most missing"], counts["missing"])
        row["missing"] += counts["missing"]
        row["acked but served"] += counts["acked"]
        for kind, text in violations:
            row["bad"] += 1
            self.violations[kind].append(f"{damage}: {text}")
            if len(self.violations[kind]) <= SHOWN:
                print(f"BAD {kind}: {damage}: {text:.400}", flush=True)

    def close(self, tally):
        for (how, name), row in sorted(self.rows.items()):
            print(f"{how} {name}: {', '.join(f'{key} {value}' for key, value in row.items())}")
        for kind, name in CHECKS:
            found = self.violations[kind]
            tally.check(name, f"{len(found)} times, first {found[0]}" if found else None)
        tried = sum(row["tried"] for row in self.rows.values())
        tally.check("at least one file was damaged", None if tried else "all files are empty")


def run_all(report, options, image, content, damages):
    began = time.monotonic()
    context = multiprocessing.get_context("fork")
    pool = concurrent.futures.ProcessPoolExecutor(options.jobs, context, Trial.open, (options, image, content))
    with pool:
        for done, outcome in enumerate(pool.map(attempt, damages, chunksize=4), 1):
            report.add(*outcome)
            if done % 2000 == 0:
                print(f"{done} of {len(damages)} in {time.monotonic() - began:.0f} s", flush=True)
    took = time.monotonic() - began
    print(f"{len(damages)} damages in {took:.1f} s, {took * 1000 / max(1, len(damages)):.1f} ms each, seed {options.seed}")


def run(tally, options):
    report = Report()
    for from_store in (False, True):
        image, content = prepare(options, BALLAST_MB if from_store else 0)
        sizes = {kind: sum(map(image.written, names)) for kind, names in image.kinds().items()}
        print(f"{len(content.expected)} messages of {BATCHES} batches; written bytes: {sizes}", flush=True)
        trial = Trial(options, image, content)
        counts, violations = trial.attempt(None)
        whole = f"{counts['missing']} missing" if counts["missing"] else "; ".join(map(str, violations))
        tally.check(f"all messages are served without damage{' from the store' if from_store else ''}", whole)
        if options.case:
            print(f"{options.case}: ", *trial.attempt(options.case), sep="\n")
        else:
            run_all(report, options, image, content, cases(options, image, content, from_store))
    if not options.case:
        report.close(tally)


def main():
    options, tally = arguments(), Tally()
    try:
        with mounted("tmpfs", DISK_MB) as folder:
            tempfile.tempdir = str(folder)
            run(tally, options)
    except MountError as error:
        tally.skip("damaged data", str(error))
    except (AssertionError, OSError, RuntimeError) as error:
        tally.check("the run completes", f"{type(error).__name__}: {error}")
    return tally.close()


if __name__ == "__main__":
    sys.exit(main())
