// topic: binding keys are patterns over words.
#include "base/table_hash.hpp"
#include "broker/exchange/types.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/hash.hpp"
#include "base/hash_index.hpp"

namespace warren::broker {
namespace {

constexpr char kSeparator = '.';
constexpr std::string_view kOneWord = "*";
constexpr std::string_view kAnyWords = "#";

// Reads a key word by word. The empty key has no words.
class Words {
 public:
  explicit Words(std::string_view key) : Words(key, key.empty() ? 1 : 0) {}
  // Continues at an offset that offset() returned.
  Words(std::string_view key, std::size_t offset) : key_(key), offset_(offset) {}

  bool more() const { return offset_ <= key_.size(); }
  std::size_t offset() const { return offset_; }
  std::string_view take() {
    const std::size_t end = std::min(key_.find(kSeparator, offset_), key_.size());
    const std::string_view word = key_.substr(offset_, end - offset_);
    offset_ = end + 1;
    return word;
  }

 private:
  std::string_view key_;
  std::size_t offset_;
};

// Reads a pattern word by word in a normal form: in a run of wildcards, all '*' come first, then at most one '#'. The
// order of wildcards in a run has no meaning, so equivalent patterns share their trie nodes.
class PatternWords {
 public:
  explicit PatternWords(std::string_view pattern) : words_(pattern) {}

  bool more() const { return single_ > 0 || any_ || literal_ || words_.more(); }
  std::string_view take() {
    if (single_ == 0 && !any_ && !literal_) read_run();
    if (single_ > 0) {
      --single_;
      return kOneWord;
    }
    if (std::exchange(any_, false)) return kAnyWords;
    return *std::exchange(literal_, std::nullopt);
  }

 private:
  // Reads a run of wildcards and the literal word behind it.
  void read_run() {
    while (words_.more() && !literal_) {
      const std::string_view word = words_.take();
      if (word == kOneWord)
        ++single_;
      else if (word == kAnyWords)
        any_ = true;
      else
        literal_ = word;
    }
  }

  Words words_;
  std::size_t single_ = 0;
  bool any_ = false;
  std::optional<std::string_view> literal_;
};

// A trie of patterns, with one word per edge. Matching advances the set of reached trie nodes by one word at a time.
// The work is bounded by words times nodes, whatever the patterns are; trying every length for each '#' would multiply
// it with every further '#'. Matching can stop after any word and continue later.
class TopicExchange final : public ExchangeType {
 public:
  TopicExchange() : ExchangeType(RouteDependence::key) {}

  void add(Binding& binding) override {
    Node* node = &root_;
    for (PatternWords words(binding.definition.routing_key); words.more();)
      node = &get_or_add_child(*node, words.take());
    node->bindings.push_back(binding);
    ++version_;
  }

  std::string explain_mismatch(const Binding& binding, const RoutingInput& input) const override {
    Words key(input.keys().front());
    int number = 1;
    for (PatternWords pattern(binding.definition.routing_key); pattern.more(); ++number) {
      const std::string_view wanted = pattern.take();
      if (wanted == kAnyWords) return "the rest of the routing key does not match the words after '#'";
      if (!key.more()) return "the routing key has too few words";
      const std::string_view word = key.take();
      if (wanted != kOneWord && wanted != word) return fmt::format("word {} is '{}', not '{}'", number, word, wanted);
    }
    return "the routing key has too many words";
  }

  void remove(Binding& binding) override {
    Node* node = &root_;
    for (PatternWords words(binding.definition.routing_key); words.more();) node = find_child(*node, words.take());
    node->bindings.erase(node->bindings.iterator_to(binding));
    while (node != &root_ && node->is_unused()) remove_node(*std::exchange(node, node->parent));
    ++version_;
  }

  void route(const RoutingInput& input, RouteSink& sink) const override {
    RouteProgress progress;
    while (!route_part(input, sink, progress)) {}
  }

  bool route_part(const RoutingInput& input, RouteSink& sink, RouteProgress& progress) const override {
    if (progress.pass == 0) progress.pass = ++last_pass_;
    // Reached nodes may be deleted: match the current key from its beginning.
    if (std::exchange(progress.version, version_) != version_) progress.reached_nodes.clear();
    while (progress.key < input.keys().size()) {
      if (!match(input.keys()[progress.key], sink, progress)) return false;
      if (++progress.key < input.keys().size() && sink.is_exhausted()) return false;
    }
    return true;
  }

 private:
  struct Node {
    // Fields that matching reads come first.
    std::unique_ptr<Node> any_words;            // child for '#'
    std::unique_ptr<Node> one_word;             // child for '*'
    Node* only_literal = nullptr;               // the literal child, if there is only one; null: search literals_
    std::uint64_t only_hash = 0;                // hash of its word
    std::size_t literals = 0;                   // number of children for literal words, which are in literals_
    mutable std::uint64_t reached_in_step = 0;  // last step that reached this node; only for '#'
    mutable std::uint64_t added_in_pass = 0;    // last pass that added its bindings to the sink
    bool is_any_words = false;                  // is a child for '#'
    IntrusiveList<Binding, &Binding::type_links> bindings;
    Node* parent = nullptr;
    std::uint64_t hash = 0;
    std::string word;

    bool is_unused() const { return bindings.empty() && literals == 0 && one_word == nullptr && any_words == nullptr; }
  };

  static std::uint64_t hash_edge(const Node& from, std::uint64_t word_hash) {
    return fold_product(word_hash, reinterpret_cast<std::uintptr_t>(&from));
  }

  Node* find_literal(const Node& from, std::string_view word, std::uint64_t hash) const {
    if (from.literals == 0) return nullptr;
    if (from.only_literal != nullptr)
      return from.only_hash == hash && from.only_literal->word == word ? from.only_literal : nullptr;
    return literals_.find(hash_edge(from, hash),
                          [&](const Node& child) { return child.parent == &from && child.word == word; });
  }

  Node* find_child(const Node& from, std::string_view word) const {
    if (word == kOneWord) return from.one_word.get();
    if (word == kAnyWords) return from.any_words.get();
    return find_literal(from, word, table_hash(word));
  }

  Node& get_or_add_child(Node& from, std::string_view word) {
    if (Node* there = find_child(from, word)) return *there;
    auto added = std::make_unique<Node>();
    Node& node = *added;
    node.word = word;
    node.hash = table_hash(word);
    node.parent = &from;
    node.is_any_words = word == kAnyWords;
    if (word == kOneWord) {
      from.one_word = std::move(added);
    } else if (node.is_any_words) {
      from.any_words = std::move(added);
    } else {
      literals_.insert(hash_edge(from, node.hash), std::move(added));
      from.only_literal = ++from.literals == 1 ? &node : nullptr;
      from.only_hash = node.hash;
    }
    return node;
  }

  void remove_node(Node& node) {
    Node& parent = *node.parent;
    if (&node == parent.one_word.get()) {
      parent.one_word.reset();
    } else if (&node == parent.any_words.get()) {
      parent.any_words.reset();
    } else {
      --parent.literals;
      parent.only_literal = nullptr;
      literals_.erase(hash_edge(parent, node.hash), node);
    }
  }

  // Returns false if the sink is exhausted; `progress` says where to continue.
  bool match(std::string_view key, RouteSink& sink, RouteProgress& progress) const {
    std::vector<const void*>& active = progress.reached_nodes;
    const bool continued = !active.empty();
    if (!continued) {
      ++step_;
      add_reached(root_, active);
    }
    for (Words words = continued ? Words(key, progress.key_offset) : Words(key); words.more() && !active.empty();) {
      advance(words.take(), active);
      sink.spend(active.size());
      if (!sink.is_exhausted() || !words.more() || active.empty()) continue;
      progress.key_offset = words.offset();
      return false;
    }
    for (const void* reached : active) {
      const Node& node = *static_cast<const Node*>(reached);
      if (std::exchange(node.added_in_pass, progress.pass) == progress.pass) continue;
      for (const Binding& binding : node.bindings) sink.add(binding);
    }
    active.clear();
    return true;
  }

  // Advances the set of nodes by one word.
  void advance(std::string_view word, std::vector<const void*>& active) const {
    const std::uint64_t hash = table_hash(word);
    next_.clear();
    ++step_;
    for (const void* reached : active) {
      const Node& node = *static_cast<const Node*>(reached);
      if (node.is_any_words) add_reached(node, next_);
      if (node.one_word != nullptr) add_reached(*node.one_word, next_);
      if (const Node* child = find_literal(node, word, hash)) add_reached(*child, next_);
    }
    active.swap(next_);
  }

  // Adds the node and its child for '#', which also matches zero words. Only a '#' node can be reached twice in one
  // step.
  void add_reached(const Node& node, std::vector<const void*>& nodes) const {
    for (const Node* at = &node; at != nullptr; at = at->any_words.get()) {
      if (at->is_any_words && std::exchange(at->reached_in_step, step_) == step_) return;
      nodes.push_back(at);
    }
  }

  Node root_;
  HashIndex<std::unique_ptr<Node>> literals_;  // by parent and word
  std::uint64_t version_ = 1;                  // grows with each change
  // Scratch data; a catalog and its exchanges belong to one shard.
  mutable std::uint64_t step_ = 0;
  mutable std::uint64_t last_pass_ = 0;
  mutable std::vector<const void*> next_;
};

std::unique_ptr<ExchangeType> make_topic(const amqp::Table&) { return std::make_unique<TopicExchange>(); }

}  // namespace

const ExchangeTypeInfo kTopicExchange{"topic", accept_any_arguments, accept_any_binding, make_topic};

}  // namespace warren::broker
