// Parses Erlang terms, as in rabbitmq.config and enabled_plugins, and the arguments of an Erlang runtime.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace warren::server::erlang {

// Lists, tuples and maps are nested at most this deep.
inline constexpr int kTermDepthMax = 64;

struct Term {
  enum class Kind : std::uint8_t {
    atom,      // `text` is the atom's name
    number,    // `text` is the number in decimal notation
    string,    // also used for a binary; `text` contains its bytes
    function,  // a function such as "fun module:name/1"; its value is not kept
    list,      // also used for a map, which becomes a list of pairs
    tuple,
  };

  Kind kind = Kind::atom;
  std::string text = {};
  std::vector<Term> items = {};  // the elements of a list or tuple
  int line = 1;                  // the line on which the term begins

  bool is_atom(std::string_view name) const { return kind == Kind::atom && text == name; }
  bool is_tuple(std::size_t size) const { return kind == Kind::tuple && items.size() == size; }
  // Whether the term is a pair of the form {atom, Value}.
  bool is_property() const { return is_tuple(2) && items[0].kind == Kind::atom; }
};

struct SyntaxError {
  int line = 1;
  std::string why;  // the error message; it never quotes the input, which may contain passwords
};

// Parses a file that contains one Erlang list followed by a full stop. A file with only comments yields the empty list.
Result<Term, SyntaxError> parse_list_file(std::string_view text);

// Returns a string that parses as the same term. A map becomes a list of pairs, and a binary a string.
std::string text_of(const Term& term);

// A command-line flag of the Erlang runtime, such as "-rabbit heartbeat 10" or "+S 2:2".
struct Flag {
  std::string name;          // the flag with its leading "-" or "+"; empty for words before the first flag
  std::vector<Term> values;  // the words after the flag; a word that is not a valid term becomes a string
};
std::vector<Flag> parse_arguments(std::string_view text);

}  // namespace warren::server::erlang
