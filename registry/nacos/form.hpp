// The parameters of an HTTP request, from its query and its body (application/x-www-form-urlencoded).
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "registry/model.hpp"
#include "registry/nacos/result_codes.hpp"

namespace warren::registry::nacos {

// An empty parameter counts as absent. If a parameter is invalid, the typed getters return the default, and the first
// such error is kept for error().
class Form {
 public:
  static constexpr std::size_t kParametersMax = 100;

  // Adds the parameters of a string such as "a=1&b=2". If a name repeats, the first value wins.
  void parse(std::string_view text);
  void add(std::string name, std::string value);
  // Like add(), but replaces an existing value.
  void set(std::string name, std::string value);

  std::string_view text(std::string_view name) const;
  std::string_view required(std::string_view name);
  bool flag(std::string_view name, bool by_default);
  double real(std::string_view name, double by_default);
  std::int64_t integer(std::string_view name, std::int64_t by_default);
  // Parses the parameter as metadata: either a JSON object or "a=b,c=d".
  Metadata metadata(std::string_view name);

  // Records an error if any of these unsupported parameters is present, because the client would rely on its effect.
  void refuse(std::initializer_list<std::string_view> unsupported);

  void fail(std::string why, ResultCode code = codes::kInvalidParameter);
  const MaybeError& error() const { return error_; }
  ResultCode error_code() const { return error_code_; }

 private:
  template <class Number>
  Number number(std::string_view name, Number by_default);

  std::map<std::string, std::string, std::less<>> parameters_;
  MaybeError error_;
  ResultCode error_code_ = codes::kSuccess;
};

// Removes and returns the part of `text` before the separator, or all of `text` if there is no separator.
std::string_view take_until(std::string_view& text, char separator);

}  // namespace warren::registry::nacos
