#include "broker/access/directory_name.hpp"

#include <iconv.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <climits>
#include <clocale>
#include <cwchar>
#include <cwctype>

#include "base/check.hpp"
#include "base/text/words.hpp"

namespace warren::access {
namespace {

// Converts UTF-8 to ASCII where the C library knows an equivalent, and all other letters to lower case. The calling
// thread uses the locale C.UTF-8 while the object exists.
class CaseFolding {
 public:
  CaseFolding() : former_locale_(uselocale(utf8_locale())), to_ascii_(iconv_open("ASCII//TRANSLIT", "WCHAR_T")) {
    WARREN_CHECK(to_ascii_ != reinterpret_cast<iconv_t>(-1), "the C library converts wide characters to ASCII");
  }
  CaseFolding(const CaseFolding&) = delete;
  CaseFolding& operator=(const CaseFolding&) = delete;
  ~CaseFolding() {
    iconv_close(to_ascii_);
    uselocale(former_locale_);
  }

  // Drops bytes that are not valid UTF-8.
  std::string fold(std::string_view text) {
    std::string folded;
    while (!text.empty()) {
      wchar_t character = 0;
      std::mbstate_t state{};
      const std::size_t length = std::mbrtowc(&character, text.data(), text.size(), &state);
      const bool is_valid = length != 0 && length <= text.size();
      if (is_valid) folded += fold_character(character);
      text.remove_prefix(is_valid ? length : 1);
    }
    return folded;
  }

 private:
  // Null if the system lacks the locale. uselocale() then changes nothing, and all but ASCII is dropped.
  static locale_t utf8_locale() {
    static const locale_t kLocale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
    return kLocale;
  }

  std::string fold_character(wchar_t original) {
    constexpr wchar_t kSoftHyphen = 0xad;  // invisible, but iconv() makes it a hyphen
    if (original == kSoftHyphen) return {};
    // Some letters, such as sigma, have several forms in lower case.
    auto lower = static_cast<wchar_t>(std::towlower(std::towupper(static_cast<wint_t>(original))));
    std::array<char, 2 * MB_LEN_MAX> bytes{};
    char* input = reinterpret_cast<char*>(&lower);
    char* output = bytes.data();
    std::size_t input_left = sizeof(lower);
    std::size_t output_left = bytes.size();
    iconv(to_ascii_, &input, &input_left, &output, &output_left);
    const std::string ascii(bytes.data(), output);
    if (input_left == 0 && ascii != "?") return ascii;
    if (std::iswalnum(static_cast<wint_t>(lower)) == 0) return {};
    std::mbstate_t state{};
    return {bytes.data(), std::wcrtomb(bytes.data(), lower, &state)};
  }

  const locale_t former_locale_;
  const iconv_t to_ascii_;
};

// Returns the value of the first attribute in a DN, without its escapes (RFC 4514, 2.4).
std::string first_value_in_dn(std::string_view dn) {
  std::string value;
  std::string_view rest = dn.substr(dn.find('=') + 1);
  while (!rest.empty() && rest.find_first_of(",;+") != 0) {
    const bool is_escape = rest.starts_with('\\') && rest.size() > 1;
    unsigned char byte = 0;
    if (is_escape && rest.size() > 2 && std::from_chars(&rest[1], rest.data() + 3, byte, 16).ptr == rest.data() + 3) {
      value += static_cast<char>(byte);
      rest.remove_prefix(3);
    } else {
      value += rest[is_escape ? 1 : 0];
      rest.remove_prefix(is_escape ? 2 : 1);
    }
  }
  return value;
}

std::string_view without_domain(std::string_view name) {
  if (const std::size_t backslash = name.find('\\'); backslash != name.npos) name.remove_prefix(backslash + 1);
  return name.substr(0, name.find('@'));
}

// Quotes can enclose a value in a DN. iconv() adds the other punctuation to circled, superscript and unknown
// characters.
bool is_insignificant(char character) {
  constexpr std::string_view kIgnored = "\"()^?\x7f";
  return static_cast<unsigned char>(character) <= ' ' || kIgnored.find(character) != kIgnored.npos;
}

}  // namespace

std::string directory_name_key(std::string_view name) {
  std::string text = name.find('=') == name.npos ? std::string(name) : first_value_in_dn(name);
  const bool is_ascii = std::ranges::all_of(text, [](unsigned char byte) { return byte < 0x80; });
  if (!is_ascii) text = CaseFolding().fold(text);
  std::string key = in_lower_case(without_domain(text));
  std::erase_if(key, is_insignificant);
  return key;
}

}  // namespace warren::access
