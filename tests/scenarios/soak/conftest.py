"""The options of the long tests."""


def pytest_addoption(parser):
    group = parser.getgroup("warren")
    group.addoption("--minutes", type=float, help="of the soak (default: 60), or of each run of Jepsen's test (3)")
    group.addoption("--runs", type=int, default=1, help="of each form of Jepsen's test, with consecutive seeds")
    group.addoption("--nodes", type=int, default=5, help="of Jepsen's test")
