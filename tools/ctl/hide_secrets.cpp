#include "tools/ctl/hide_secrets.hpp"

#include <algorithm>
#include <string_view>

namespace warren::ctl {
namespace {

constexpr std::string_view kSecretOptions[] = {"--password", "--erlang-cookie", "password"};
constexpr std::string_view kPasswordCommands[] = {"add_user", "authenticate_user", "change_password", "explain_login",
                                                  "hash_password"};

// A password may contain any character, so this hides everything up to the last "@". A word may have several URLs.
void hide_logins(std::span<char> word) {
  const std::string_view text(word.data(), word.size());
  const std::size_t scheme_end = text.find("://");
  const std::size_t login_end = text.rfind('@');
  if (scheme_end == text.npos || login_end == text.npos) return;
  const std::size_t colon = text.find(':', scheme_end + 1);
  if (colon < login_end) std::ranges::fill(word.subspan(colon + 1, login_end - colon - 1), '*');
}

}  // namespace

void hide_secrets(std::span<char* const> words) {
  bool is_rest_secret = false;
  bool is_next_secret = false;
  for (char* const word : words) {
    const std::string_view text = word;
    const std::span<char> letters(word, text.size());
    if (is_rest_secret || is_next_secret) {
      std::ranges::fill(letters, '*');
      is_next_secret = false;
      continue;
    }
    const std::string_view name = text.substr(0, text.find('='));
    const bool is_option = std::ranges::count(kSecretOptions, name) != 0;
    is_next_secret = is_option && name == text;
    is_rest_secret = std::ranges::count(kPasswordCommands, text) != 0;
    if (is_option && name != text) std::ranges::fill(letters.subspan(name.size() + 1), '*');
    hide_logins(letters);
  }
}

}  // namespace warren::ctl
