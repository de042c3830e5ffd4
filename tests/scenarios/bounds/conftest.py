"""The options of the fuzzer."""


def pytest_addoption(parser):
    group = parser.getgroup("warren")
    group.addoption("--fuzz-seconds", type=float, default=30, help="for which the tenant sends random requests")
