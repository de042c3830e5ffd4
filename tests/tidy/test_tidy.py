"""Each rule reports its violations and nothing else."""

import pytest

from tests.tidy import modules, predictability, prose, shape, tidy, words
from tests.tidy.source import Source

GOOD_DIRECTORY = [Source(path, "") for path in ("base/README.md", "tests/README.md")]


def rules_of(check, path, text):
    return [violation.rule for violation in check(Source(path, text))]


class TestIncludes:
    def check(self, path, line, *expected):
        assert rules_of(modules.check, path, line + "\n") == list(expected)

    def test_a_lower_module_may_be_included_and_a_higher_one_not(self):
        self.check("broker/message.hpp", '#include "amqp/table.hpp"')
        self.check("amqp/table.hpp", '#include "broker/message.hpp"', "include")
        self.check("base/ids.hpp", '#include "amqp/table.hpp"', "include")

    def test_modules_of_one_level_do_not_include_each_other(self):
        self.check("mirror/owner.cpp", '#include "cluster/failure_detector.hpp"', "include")
        self.check("persist/journal.cpp", '#include "amqp/table.hpp"', "include")

    def test_only_the_server_and_tests_include_the_server(self):
        self.check("shard/shard.cpp", '#include "server/client_connection.hpp"', "include")
        self.check("server/main.cpp", '#include "server/client_connection.hpp"')
        self.check("tests/server/output_buffers_test.cpp", '#include "server/output_buffers.hpp"')

    def test_a_directory_may_be_a_module_of_its_own(self):
        self.check("broker/queue/queue.cpp", '#include "broker/catalog/catalog.hpp"', "include")
        self.check("broker/catalog/catalog.cpp", '#include "broker/queue/queue.hpp"')
        self.check("cluster/raft/raft.cpp", '#include "amqp/table.hpp"', "include")

    def test_only_modules_with_io_include_headers_that_do_io(self):
        for header in (
            "thread",
            "mutex",
            "chrono",
            "random",
            "filesystem",
            "fstream",
            "boost/asio.hpp",
            "lmdb.h",
            "unistd.h",
        ):
            self.check("broker/message.cpp", f"#include <{header}>", "io")
            self.check("server/server.cpp", f"#include <{header}>")

    def test_the_standard_library_fmt_intrusive_lists_json_and_openssl_for_passwords_do_no_io(self):
        self.check(
            "broker/message.cpp", "#include <vector>\n#include <fmt/core.h>\n#include <boost/intrusive/list.hpp>"
        )
        self.check("base/password.cpp", "#include <openssl/evp.h>")
        self.check("base/pool.cpp", "#include <openssl/evp.h>", "io")
        self.check("base/text/json.hpp", "#include <boost/json/value.hpp>")

    def test_a_violation_has_the_line_of_the_include(self):
        found = list(modules.check(Source("base/a.cpp", '// one\n\n#include "shard/shard.hpp"\n')))
        assert [violation.line for violation in found] == [3]


class TestPredictability:
    def test_unkeyed_tables_and_other_generators_are_found_in_product_code(self):
        for line in "at = hash_text(name);", "std::unordered_map<std::string, int> table;", "std::random_device device;":
            assert rules_of(predictability.check, "broker/a.cpp", line) == ["predictable"]
            assert rules_of(predictability.check, "tests/a.cpp", line) == []

    def test_listed_files_may_use_the_stable_hash(self):
        assert rules_of(predictability.check, "shovel/planner.cpp", "hash_text(name)") == []


class TestWords:
    def check(self, path, text, *expected):
        assert rules_of(words.check, path, text) == list(expected)

    def test_leftovers_are_found_in_any_file(self):
        self.check("docs/README.md", "TO" + "DO: write it", "leftover")
        self.check("base/a.cpp", "// FIX" + "ME", "leftover")
        self.check("base/a.cpp", "// a to-do list is no leftover")
        self.check(
            "docs/README.md", "<" * 7 + " HEAD\none\n=======\ntwo\n" + ">" * 7 + " main\n", "leftover", "leftover"
        )

    def test_published_and_documented_events_are_the_same(self):
        def found(published, listed):
            code = Source(
                "shard/events/event_publisher.cpp", f'#include "a/b.hpp"\nreturn one("{published}", "name");\n'
            )
            text = Source("docs/reference/events.md", f"# Events\n\n`some.text`\n\n| keys | headers |\n| --- | --- |\n{listed}\n")
            return [(violation.path, violation.text) for violation in words.check_tree([code, text])]

        assert found("queue.made", "| `queue.made` | `name`, `a.b` |") == []
        assert found("queue.made", "") == [
            ("shard/events/event_publisher.cpp", "'queue.made' is not in docs/reference/events.md")
        ]
        other = [("docs/reference/events.md", "nothing publishes 'queue.lost'")]
        assert found("queue.made", "| `queue.made`, `queue.lost` | `name` |") == other


class TestProse:
    def test_comments_name_only_what_exists(self):
        def check(comment, *expected):
            sources = [
                Source("base/a.hpp", "int size_; int size();\n"),
                Source("base/a.cpp", f'#include "base/a.hpp"\n// {comment}\nint b;\n'),
            ]
            assert [violation.rule for violation in prose.check_tree(sources)] == list(expected)

        check("Counts size_ and size(), like std::size.")
        check("Counts bytes_.", "reference")
        check("See length().", "reference")
        check("At most kMax.", "reference")


class TestTree:
    def check(self, paths, *expected):
        found = shape.check_tree([Source(path, "") for path in paths] + GOOD_DIRECTORY)
        assert [(violation.path, violation.rule) for violation in found] == list(expected)

    def test_a_module_and_a_directory_of_tests_have_a_readme(self):
        self.check(["tests/fuzz/a.txt"], ("tests/fuzz", "readme"))
        self.check(["tests/fuzz/a.txt", "tests/fuzz/README.md"])
        self.check(["etc/a.txt"], ("etc", "readme"))

    def test_directories_within_a_module_have_none(self):
        self.check(["base/regex/a.hpp", "tests/base/a.txt", "tests/fuzz/README.md", "tests/fuzz/corpus/a.txt"])
        self.check(["base/regex/README.md"], ("base/regex", "readme"))

    def test_two_decisions_do_not_share_a_number(self):
        pages = ["docs/README.md", "docs/decisions/0001-a.md"]
        self.check(pages + ["docs/decisions/cluster/0002-b.md"])
        self.check(pages + ["docs/decisions/cluster/0001-b.md"], ("docs/decisions/cluster/0001-b.md", "decision"))

    def test_a_component_has_a_test(self):
        self.check(["base/a.cpp"], ("base", "test"))
        self.check(["base/a.cpp", "base/b.cpp", "tests/base/a_test.cpp"])

    def test_transcripts_may_test_sources_of_the_session(self):
        readmes = ["broker/README.md", "tests/scenarios/README.md"]
        self.check(["broker/session/closing.cpp", "tests/scenarios/session/closing.txt"] + readmes)


class TestCitations:
    def test_code_cites_only_pages_of_the_tree(self):
        for page, expected in (
            ("docs/style.md", []),
            ("README.md", []),
            ("amqp.md", ["citation"]),
            ("docs/gone.md", ["citation"]),
        ):
            tree = [Source("base/a.hpp", f"// Frames ({page} 1.2).\n"), Source("docs/style.md", "")] + GOOD_DIRECTORY
            assert [violation.rule for violation in prose.check_citations(tree)] == expected


class TestExceptions:
    TREE = [Source("base/a.cpp", "#include <mutex>\n"), Source("tests/base/a_test.cpp", "")] + GOOD_DIRECTORY

    def check(self, text):
        return [(violation.path, violation.rule) for violation in tidy.check(self.TREE, tidy.read_exceptions(text))]

    def test_an_exception_applies_to_its_rule_only(self):
        assert self.check("") == [("base/a.cpp", "io")]
        assert self.check("base/a.cpp: io: because\n") == []

    def test_an_exception_may_apply_to_many_files(self):
        assert self.check("base/*: io: because\n") == []
        assert len(self.check("amqp/*: io: because\n")) == 2

    def test_an_unused_exception_fails(self):
        unused = ("tests/tidy/exceptions.txt", "unused")
        assert self.check("# why\nbase/a.cpp: io: because\nbase/a.cpp: prose: because\n") == [unused]

    def test_an_exception_needs_a_reason(self):
        with pytest.raises(SystemExit):
            tidy.read_exceptions("base/a.cpp: io:\n")
