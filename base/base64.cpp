#include "base/base64.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <cstddef>
#include <limits>

namespace warren {
namespace {

constexpr std::size_t kBytesMax = std::numeric_limits<int>::max() / 2;

const unsigned char* bytes_of(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

}  // namespace

std::optional<std::string> decode_base64(std::string_view wrapped) {
  std::string text(wrapped);
  std::erase_if(text, [](char c) { return c == '\n' || c == '\r' || c == ' ' || c == '\t'; });
  if (text.empty()) return std::string();
  if (text.size() % 4 != 0 || text.size() > kBytesMax) return std::nullopt;
  std::string decoded(text.size() / 4 * 3, '\0');
  auto* to = reinterpret_cast<unsigned char*>(decoded.data());
  if (EVP_DecodeBlock(to, bytes_of(text), static_cast<int>(text.size())) < 0) return std::nullopt;
  decoded.resize(decoded.size() - static_cast<std::size_t>(std::count(text.end() - 2, text.end(), '=')));
  return decoded;
}

std::string encode_base64(std::string_view bytes) {
  if (bytes.size() > kBytesMax) return {};
  std::string encoded((bytes.size() + 2) / 3 * 4 + 1, '\0');  // EVP_EncodeBlock appends a zero byte
  const int size = EVP_EncodeBlock(reinterpret_cast<unsigned char*>(encoded.data()), bytes_of(bytes),
                                   static_cast<int>(bytes.size()));
  encoded.resize(static_cast<std::size_t>(std::max(size, 0)));
  return encoded;
}

std::optional<std::string> decode_base64url(std::string_view text) {
  if (text.find_first_of("+/= \t\r\n") != text.npos || text.size() % 4 == 1) return std::nullopt;
  std::string standard(text);
  std::ranges::replace(standard, '-', '+');
  std::ranges::replace(standard, '_', '/');
  return decode_base64(standard.append((4 - text.size() % 4) % 4, '='));
}

std::string encode_base64url(std::string_view bytes) {
  std::string text = encode_base64(bytes);
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  std::erase(text, '=');
  return text;
}

}  // namespace warren
