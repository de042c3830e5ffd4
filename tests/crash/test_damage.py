"""Flips bits in the files of a killed broker, truncates them, and checks which messages the broker serves afterwards.

Messages are published in known batches, the next batch only when the last one is confirmed. So a record on disk belongs
to one batch, and a flipped bit may lose messages of that batch only. A truncated file may lose the batches behind the
cut, and none before it.
"""

import collections
import concurrent.futures
import contextlib
import multiprocessing
import random
import re
import shutil
import subprocess
import tempfile
import time

import pytest

from tests.support.broker import Warren
from tests.support.crash.content import Content
from tests.support.crash.disk import mounted
from tests.support.crash.image import Damage, Image
from tests.support.crash.serving import serve

DISK_MB = 96  # small, so that the files of a node are small
SETTINGS = {"disk_free_limit.absolute": "1MB"}
ENDS_WITHIN = 0.5  # seconds for a failed broker to exit
BALLAST_MB = 20  # passed through the broker, so that older messages move to the store
SHOWN = 20  # printed violations of each kind
FLIPS = 10000  # bits, spread over all kinds of files
TRUNCATIONS = 65536  # last bytes of the newest WAL segment, and of the store's index, at which they are truncated
JOBS = 2

# All damages take hours. One run serves all tests of this file.
pytestmark = [pytest.mark.xdist_group("damage"), pytest.mark.timeout(0)]


def prepare(options, ballast_mb):
    """Returns the image of a data directory with known content, and the content."""
    node = Warren("damage", SETTINGS, options.shards)
    content = Content(options.seed, ballast_mb)
    content.publish(node)
    node.kill()
    if options.keep_data:
        shutil.copytree(node.data, options.keep_data, dirs_exist_ok=True)
    image = Image(node.data)
    shutil.rmtree(node.directory)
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
    return choose.sample(damages, min(sample, len(damages))) if sample else damages


def cases(options, image, content, from_store):
    """Returns all damages to try.

    With old messages in the store, only the store is damaged: the other run covers the rest.
    """
    choose = random.Random(f"{options.seed} {from_store}")
    only = "^store/" if from_store else options.damaged_files
    kinds = {kind: names for kind, names in image.kinds().items() if re.search(only, kind)}
    flipped = list(flips(choose, kinds, image, FLIPS // 2))
    name = "store/index-0.mdb" if from_store else content.newest_wal_file(image)
    end = image.written(name) if name else 0
    cuts = [Damage(name, offset) for offset in range(max(0, end - TRUNCATIONS), end + 1)] if name else []
    return sampled(choose, flipped, options.sample) + sampled(choose, cuts, options.sample)


class Trial:
    """Starts a broker on damaged data. Each worker process has one."""

    instance = None

    def __init__(self, options, image, content):
        self.image, self.content = image, content
        self.node = Warren("damage", SETTINGS, options.shards)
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
            (self.node.directory / "log").unlink(missing_ok=True)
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


def run_all(report, options, image, content, damages):
    began = time.monotonic()
    context = multiprocessing.get_context("fork")
    pool = concurrent.futures.ProcessPoolExecutor(JOBS, context, Trial.open, (options, image, content))
    with pool:
        for done, outcome in enumerate(pool.map(attempt, damages, chunksize=4), 1):
            report.add(*outcome)
            if done % 2000 == 0:
                print(f"{done} of {len(damages)} in {time.monotonic() - began:.0f} s", flush=True)
    took = time.monotonic() - began
    print(
        f"{len(damages)} damages in {took:.1f} s, {took * 1000 / max(1, len(damages)):.1f} ms each, seed {options.seed}"
    )


@pytest.fixture(scope="module", params=["wal", "store"])
def prepared(request):
    """Whether the old messages are in the store, the image of the data directory, and its content."""
    from_store = request.param == "store"
    with mounted("tmpfs", DISK_MB) as directory, pytest.MonkeyPatch.context() as patch:
        patch.setattr(tempfile, "tempdir", str(directory))  # brokers make their directories there
        yield from_store, *prepare(request.config.option, BALLAST_MB if from_store else 0)


@pytest.fixture(scope="module")
def violations(request, prepared):
    """Tries the damages. Returns the texts of the violations by their kind."""
    options, (from_store, image, content) = request.config.option, prepared
    damages = [options.damage] if options.damage else cases(options, image, content, from_store)
    assert damages, "all files are empty"
    report = Report()
    run_all(report, options, image, content, damages)
    for (how, name), row in sorted(report.rows.items()):
        print(f"{how} {name}: {', '.join(f'{key} {value}' for key, value in row.items())}")
    return report.violations


def test_all_messages_are_served_without_damage(request, prepared):
    _, image, content = prepared
    counts, violations = Trial(request.config.option, image, content).attempt(None)
    assert violations == []
    assert counts["missing"] == 0


def test_broker_starts_after_any_damage(violations):
    assert violations["start"] == []


def test_no_wrong_message_is_served(violations):
    assert violations["wrong"] == []


def test_redelivered_messages_are_flagged(violations):
    assert violations["repeat"] == []


def test_messages_stay_in_order(violations):
    assert violations["order"] == []


def test_no_queue_counts_what_it_does_not_deliver(violations):
    assert violations["stuck"] == []


def test_only_messages_in_the_damaged_part_are_missing(violations):
    assert violations["bound"] == []
