// Problems of a cluster, and the commands that repair them (docs/guides/monitoring.md).
#pragma once

#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "manage/core/platform.hpp"
#include "manage/core/shard_query.hpp"

namespace warren::manage {

enum class Severity : std::uint8_t {
  critical,  // clients are refused or blocked, or messages are unavailable
  warning,   // messages may be lost, or one more failure would be critical
  notice,    // the condition may be intentional
};

// A suggested fix for a problem.
struct Remedy {
  std::string text;
  std::vector<std::string> commands = {};  // shell commands, to run in this order
  std::string loss = {};                   // the data that the fix destroys, if any
  std::string node = {};                   // the node on whose host the commands must run; empty for any running node
  std::string pod_text = {};  // on Kubernetes, replaces `text` and the warrenctl commands; ignored if empty
};

// An object that a problem refers to and that has a page in the management UI.
struct ProblemObject {
  enum class Type : std::uint8_t { queue, exchange, node, connection };

  Type type = Type::queue;
  std::string name;
  std::string vhost = {};  // the vhost of a queue or exchange; otherwise empty

  auto operator<=>(const ProblemObject&) const = default;
};

// Adds an object to a problem's list of affected objects. Keeps only the first ten by name, without duplicates.
void add_linked_object(std::vector<ProblemObject>& objects, ProblemObject object);

struct Problem {
  std::string text;
  std::vector<Remedy> remedies;  // the suggested fixes, safest first
  std::string vhost = {};        // if not empty, only users of this vhost see the problem
  // Only administrators see the problem, because it quotes the log or configuration, or could help an attacker.
  bool is_confidential = false;
  // The affected objects. Users see only those in their own vhosts.
  std::vector<ProblemObject> objects = {};
};

// Adds a node to the objects of the problem.
Problem about_node(std::string_view node, Problem problem);

// Collects a limited number of problems of each rule, and counts the rest.
class ProblemList {
 public:
  static constexpr std::size_t kPerRuleMax = 10;

  ProblemList() = default;
  // If `only` is set, the list keeps only the problems about that object.
  explicit ProblemList(const std::optional<ProblemObject>& only);

  // Adds the Problem that describe() returns. Once the rule has kPerRuleMax problems, further ones are only counted and
  // describe() is not called, unless the list is restricted to one object.
  template <class Describe>
  void add(std::string_view rule, Severity severity, const Describe& describe) {
    if (Findings& findings = findings_of(rule, severity); !only_ && findings.shown.size() == kPerRuleMax)
      ++findings.omitted;
    else
      keep(findings, value_of(rule, severity, describe()));
  }

  // Appends the findings as a query result, one row per rule. add_rows() merges such rows from other shards and nodes,
  // dropping duplicate problems and skipping other kinds of rows.
  void append_rows(Rows& rows) const;
  void add_rows(const Rows& rows);

  // Adapts all suggested fixes to the platform with fit_remedy(). Must be called before report().
  void fit_remedies(const Platform& platform, std::string_view self);

  // Returns the result of doctor: "problems" by severity, "omitted" by rule, "failed", and "message". The message
  // shows the notices of a rule as one group.
  JsonMap report(const std::function<bool(std::string_view vhost)>& is_visible, bool shows_confidential = true) const;

 private:
  struct Findings {
    Severity severity = Severity::notice;
    std::vector<JsonMap> shown = {};
    std::int64_t omitted = 0;
  };

  Findings& findings_of(std::string_view rule, Severity severity);
  static JsonMap value_of(std::string_view rule, Severity severity, const Problem& problem);

  void keep(Findings& findings, JsonMap problem) const;

  std::optional<JsonValue> only_;  // the only object of interest, in the form of an element of "objects"
  std::map<std::string, Findings, std::less<>> by_rule_;
};

// Adds problems that are all about one node. Requires: the constructor's arguments outlive it.
class NodeProblems {
 public:
  NodeProblems(std::string_view node, ProblemList& problems) : node_(node), problems_(problems) {}

  template <class Describe>
  void add(std::string_view rule, Severity severity, const Describe& describe) const {
    problems_.add(rule, severity, [&] { return about_node(node_, describe()); });
  }

 private:
  std::string_view node_;
  ProblemList& problems_;
};

// Quotes a word for bash, if necessary.
std::string shell_word(std::string_view word);

// Returns a warrenctl command line that is safely quoted for bash. `words`: the command and its options.
std::string ctl_command(std::initializer_list<std::string_view> words,
                        std::initializer_list<std::string_view> arguments = {});

}  // namespace warren::manage
