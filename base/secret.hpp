// A password or other secret string that cannot end up in a log line or an error message by mistake.
#pragma once

#include <fmt/core.h>

#include <concepts>
#include <iosfwd>
#include <string>
#include <string_view>
#include <utility>

namespace warren {

// A string that is wiped before its memory is freed, as are its copies. It cannot be printed with fmt or streams.
class Secret {
 public:
  Secret() = default;
  // Converts implicitly from a string, because that direction reveals nothing.
  template <std::convertible_to<std::string> Text>
  Secret(Text&& text) : text_(std::forward<Text>(text)) {}  // NOLINT(google-explicit-constructor)
  Secret(const Secret& other) = default;
  // Moving a short string copies its bytes, so the source must be wiped.
  Secret(Secret&& other) noexcept : text_(std::move(other.text_)) { other.wipe(); }
  Secret& operator=(Secret other) noexcept {
    text_.swap(other.text_);
    return *this;
  }
  ~Secret() { wipe(); }

  // Returns the plain text, which is valid as long as this object.
  std::string_view reveal() const { return text_; }
  bool empty() const { return text_.empty(); }

  friend bool operator==(const Secret&, const Secret&) = default;
  friend std::ostream& operator<<(std::ostream&, const Secret&) = delete;

 private:
  void wipe() {
    text_.resize(text_.capacity());
    // The compiler may not leave out these writes, although nothing reads them.
    for (volatile char& byte : text_) byte = '\0';
    text_.clear();
  }

  std::string text_;
};

}  // namespace warren

template <>
struct fmt::formatter<warren::Secret> {
  formatter() = delete;
};
