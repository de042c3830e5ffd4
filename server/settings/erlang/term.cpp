#include "server/settings/erlang/term.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <optional>
#include <utility>

namespace warren::server::erlang {
namespace {

constexpr std::string_view kTermBlanks = " \t\r\n\f\v";

bool is_decimal_digit(char letter) { return letter >= '0' && letter <= '9'; }
bool is_atom_letter(char letter) {
  return std::isalnum(static_cast<unsigned char>(letter)) != 0 || letter == '_' || letter == '@';
}

std::optional<std::uint64_t> number_in_base(std::string_view digits, int base) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number, base);
  return error == std::errc() && end == digits.data() + digits.size() ? std::optional(number) : std::nullopt;
}

// Recursive descent. A function that returns false has recorded the error, and the parser cannot continue.
class TermParser {
 public:
  explicit TermParser(std::string_view text) : rest_(text) {}

  bool read_term(Term& out, int depth = 0) {
    skip_blanks();
    out.line = line_;
    if (depth > kTermDepthMax)
      return fail("terms are nested more than " + std::to_string(kTermDepthMax) + " levels deep");
    if (accept("[")) {
      out.kind = Term::Kind::list;
      return read_items(out, "]", depth);
    }
    if (accept("{")) {
      out.kind = Term::Kind::tuple;
      return read_items(out, "}", depth);
    }
    if (accept("#{")) return read_map(out, depth);
    if (accept("<<")) return read_binary(out);
    if (peek() == '"') {
      out.kind = Term::Kind::string;
      return read_strings(out.text);
    }
    if (peek() == '\'') return read_quoted(out.text);
    if (peek() >= 'a' && peek() <= 'z') return read_word(out);
    out.kind = Term::Kind::number;
    return read_number(out.text);
  }

  // Takes the token if it is next.
  bool accept(std::string_view token) {
    skip_blanks();
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }
  bool is_at_end() {
    skip_blanks();
    return rest_.empty();
  }
  bool fail(std::string why) {
    error_ = {line_, std::move(why)};
    return false;
  }

  std::string_view rest() const { return rest_; }
  const SyntaxError& error() const { return error_; }

 private:
  char peek(std::size_t ahead = 0) const { return ahead < rest_.size() ? rest_[ahead] : '\0'; }
  // Requires: the text has not ended.
  char take() {
    const char letter = rest_.front();
    rest_.remove_prefix(1);
    line_ += letter == '\n';
    return letter;
  }
  std::string take_while(bool (*matches)(char)) {
    std::string taken;
    while (!rest_.empty() && matches(peek())) taken += take();
    return taken;
  }
  void skip_blanks() {
    while (peek() == '%' || kTermBlanks.find(peek()) != std::string_view::npos)
      if (take() == '%') rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size()));
  }
  bool expect_end(std::string_view end) { return accept(end) || fail("expected ',' or '" + std::string(end) + "'"); }

  bool read_items(Term& out, std::string_view end, int depth) {
    if (accept(end)) return true;
    do {
      if (!read_term(out.items.emplace_back(), depth + 1)) return false;
    } while (accept(","));
    return expect_end(end);
  }

  bool read_map(Term& out, int depth) {
    out.kind = Term::Kind::list;
    if (accept("}")) return true;
    do {
      Term& pair = out.items.emplace_back(Term{Term::Kind::tuple, {}, {Term(), Term()}, line_});
      if (!read_term(pair.items[0], depth + 2)) return false;
      if (!accept("=>")) return fail("expected '=>'");
      if (!read_term(pair.items[1], depth + 2)) return false;
    } while (accept(","));
    return expect_end("}");
  }

  // Its segments are strings and bytes. Files are in UTF-8, so the type "/utf8" changes nothing.
  bool read_binary(Term& out) {
    out.kind = Term::Kind::string;
    if (accept(">>")) return true;
    do {
      skip_blanks();
      if (!(peek() == '"' ? read_strings(out.text) : append_byte(take_while(is_decimal_digit), 10, out.text)))
        return false;
      accept("/utf8");
    } while (accept(","));
    return expect_end(">>");
  }

  bool append_byte(std::string_view digits, int base, std::string& out) {
    const std::optional<std::uint64_t> byte = number_in_base(digits, base);
    if (!byte || *byte > 255) return fail("expected a byte value from 0 to 255");
    out += static_cast<char>(*byte);
    return true;
  }

  // Adjacent strings are one.
  bool read_strings(std::string& out) {
    while (read_quoted(out)) {
      TermParser ahead = *this;
      ahead.skip_blanks();
      if (ahead.peek() != '"') return true;
      *this = ahead;
    }
    return false;
  }

  bool read_quoted(std::string& out) {
    const int first_line = line_;
    const char quote = take();
    while (!rest_.empty() && peek() != quote)
      if (!read_character(out)) return false;
    if (rest_.empty()) {
      line_ = first_line;
      return fail("a closing quotation mark is missing");
    }
    take();
    return true;
  }

  // Requires: the text has not ended.
  bool read_character(std::string& out) {
    constexpr std::string_view kNames = "bdefnrstv";
    constexpr std::string_view kMeanings = "\b\x7f\x1b\f\n\r \t\v";
    const char letter = take();
    if (letter != '\\' || rest_.empty()) {
      out += letter;
      return true;
    }
    std::string digits;
    while (digits.size() < 3 && peek() >= '0' && peek() <= '7') digits += take();
    if (!digits.empty()) return append_byte(digits, 8, out);
    const char escaped = take();
    if (escaped == 'x') {
      while (digits.size() < 2 && !rest_.empty()) digits += take();
      return append_byte(digits, 16, out);
    }
    const std::size_t name = kNames.find(escaped);
    out += name == std::string_view::npos ? escaped : kMeanings[name];
    return true;
  }

  // An atom without quotes, or a function.
  bool read_word(Term& out) {
    std::string word = take_while(is_atom_letter);
    if (word != "fun") {
      out.text = std::move(word);
      return true;
    }
    out.kind = Term::Kind::function;
    const auto accept_name = [this] {
      skip_blanks();
      return !take_while(is_atom_letter).empty();
    };
    return (accept_name() && accept(":") && accept_name() && accept("/") && accept_name()) ||
           fail("expected 'fun module:name/arity'");
  }

  bool read_number(std::string& out) {
    if (peek() == '$' && rest_.size() > 1) {
      take();
      std::string character;
      if (!read_character(character)) return false;
      out = std::to_string(static_cast<unsigned char>(character.front()));
      return true;
    }
    if ((peek() == '-' || peek() == '+') && take() == '-') out = "-";
    if (!is_decimal_digit(peek())) return fail("expected a term");
    const std::string digits = take_digits();
    if (peek() == '#') {
      take();
      return read_in_base(digits, out);
    }
    out += digits;
    if (peek() != '.' || !is_decimal_digit(peek(1))) return true;
    out += take();
    out += take_digits();
    if (peek() != 'e' && peek() != 'E') return true;
    out += take();
    if (peek() == '-' || peek() == '+') out += take();
    if (!is_decimal_digit(peek())) return fail("expected an exponent");
    out += take_digits();
    return true;
  }

  std::string take_digits() {
    std::string digits = take_while([](char letter) { return is_decimal_digit(letter) || letter == '_'; });
    std::erase(digits, '_');
    return digits;
  }

  bool read_in_base(std::string_view base_digits, std::string& out) {
    const std::uint64_t base = number_in_base(base_digits, 10).value_or(0);
    if (base < 2 || base > 36) return fail("expected a base from 2 to 36");
    std::string digits = take_while(is_atom_letter);
    std::erase(digits, '_');
    const std::optional<std::uint64_t> number = number_in_base(digits, static_cast<int>(base));
    if (!number) return fail("expected a number");
    out += std::to_string(*number);
    return true;
  }

  std::string_view rest_;
  int line_ = 1;
  SyntaxError error_;
};

// Removes and returns the next value of a flag. Requires: the text begins with a word.
Term take_flag_value(std::string_view& text, std::string_view word) {
  TermParser parser(text);
  Term term;
  const bool is_term = !word.starts_with('%') && parser.read_term(term) &&
                       (parser.rest().empty() || kTermBlanks.find(parser.rest().front()) != std::string_view::npos);
  text = is_term ? parser.rest() : text.substr(word.size());
  return is_term ? term : Term{Term::Kind::string, std::string(word)};
}

}  // namespace

Result<Term, SyntaxError> parse_list_file(std::string_view text) {
  TermParser parser(text);
  Term list{Term::Kind::list};
  if (parser.is_at_end()) return list;
  const bool is_valid = (parser.rest().starts_with('[') || parser.fail("expected '['")) && parser.read_term(list) &&
                        (parser.accept(".") || parser.fail("expected '.' after the list")) &&
                        (parser.is_at_end() || parser.fail("expected the end of the file"));
  if (!is_valid) return parser.error();
  return list;
}

std::vector<Flag> parse_arguments(std::string_view text) {
  std::vector<Flag> flags;
  while (!(text = text.substr(std::min(text.find_first_not_of(kTermBlanks), text.size()))).empty()) {
    const std::string_view word = text.substr(0, text.find_first_of(kTermBlanks));
    const bool is_flag = (word[0] == '-' || word[0] == '+') && word.size() > 1 && !is_decimal_digit(word[1]);
    if (is_flag || flags.empty()) flags.push_back({std::string(is_flag ? word : ""), {}});
    if (is_flag)
      text.remove_prefix(word.size());
    else
      flags.back().values.push_back(take_flag_value(text, word));
  }
  return flags;
}

std::string text_of(const Term& term) {
  if (term.kind == Term::Kind::number) return term.text;
  if (term.kind == Term::Kind::list || term.kind == Term::Kind::tuple) {
    std::string items;
    for (const Term& item : term.items) items.append(items.empty() ? "" : ", ").append(text_of(item));
    return term.kind == Term::Kind::list ? '[' + items + ']' : '{' + items + '}';
  }
  const char quote = term.kind == Term::Kind::string ? '"' : '\'';
  std::string text(1, quote);
  for (const char byte : term.text) {
    if (byte == quote || byte == '\\') text += '\\';
    text += byte;
  }
  return text + quote;
}

}  // namespace warren::server::erlang
