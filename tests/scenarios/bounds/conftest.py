"""The options of the fuzzers."""


def pytest_addoption(parser):
    group = parser.getgroup("warren")
    group.addoption("--fuzz-seconds", type=float, default=30, help="how long a fuzzer sends random requests")
