#include "registry/node/access.hpp"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "base/check.hpp"
#include "base/work_budget.hpp"

namespace warren::registry {
namespace {

constexpr std::size_t kCachedMax = 4096;
constexpr std::uint64_t kCheckUnits = 30;

std::string to_hex(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes) text += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return text;
}

// Invalid digits give other bytes, and so a token that differs from the signed one.
std::string from_hex(std::string_view text) {
  std::string bytes;
  for (; text.size() >= 2; text.remove_prefix(2)) {
    unsigned byte = 0;
    std::from_chars(text.data(), text.data() + 2, byte, 16);
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

std::string resource_name(Subject subject, const Name& name) {
  std::string resource = subject == Subject::service ? "service:" : "config:";
  // Otherwise a permission for the group "a" would cover the group "a:b".
  for (const char& c : name.group) resource += c == ':' ? std::string_view("%3A") : std::string_view(&c, 1);
  return (resource += ':') += name.name;
}

}  // namespace

// The token is USER.END.SIGNATURE, which needs no escapes in a URL.
std::string Access::sign(const Verified& content) const {
  const std::string claim = fmt::format("{}.{}", to_hex(content.user), content.end_s);
  const std::string text = fmt::format("registry token {} {}", claim, content.password_hash);
  std::array<unsigned char, 32> signature{};
  const std::string& key = settings_.token_key;
  WARREN_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                    reinterpret_cast<const unsigned char*>(text.data()), text.size(), signature.data(), nullptr),
               "OpenSSL computes an HMAC");
  return fmt::format("{}.{:02x}", claim, fmt::join(signature, ""));
}

Token Access::issue(const std::string& user, const View& view) const {
  const broker::UserDefinition& known = *view.catalog.find_user(user);
  return {sign({user, std::string(known.password_hash), view.now.wall_s + kTokenLifetime_s}), user, kTokenLifetime_s,
          std::ranges::count(known.tags, "administrator") != 0};
}

const Access::Verified* Access::verify(const std::string& token, const broker::Catalog& catalog) {
  const auto cached = tokens_.find(token);
  const std::size_t dot = std::min(token.find('.'), token.size() - 1);
  const broker::UserDefinition* user =
      catalog.find_user(cached != tokens_.end() ? cached->second.user : from_hex(token.substr(0, dot)));
  if (user == nullptr) return nullptr;
  if (cached != tokens_.end()) return cached->second.password_hash == user->password_hash ? &cached->second : nullptr;
  Verified content{user->name, std::string(user->password_hash)};
  std::from_chars(token.data() + dot + 1, token.data() + token.size(), content.end_s);
  const std::string expected = sign(content);
  if (expected.size() != token.size() || CRYPTO_memcmp(expected.data(), token.data(), token.size()) != 0)
    return nullptr;
  if (tokens_.size() == kCachedMax) tokens_.clear();
  return &tokens_.emplace(token, std::move(content)).first->second;
}

Result<std::string, Error> Access::authenticate(const Credentials& credentials, const View& view) {
  if (credentials.is_operator) return std::string();
  if (!credentials.token.empty() && credentials.user.empty()) {
    const Verified* verified = verify(credentials.token, view.catalog);
    if (verified == nullptr) return Error{Status::forbidden, "token invalid!"};
    if (verified->end_s <= view.now.wall_s) return Error{Status::forbidden, "token expired!"};
    return verified->user;
  }
  const std::string& user = credentials.user.empty() ? settings_.anonymous_user : credentials.user;
  if (user.empty()) return Error{Status::forbidden, "user not found! Log in, or set registry.anonymous_user"};
  if (view.catalog.find_user(user) == nullptr) return Error{Status::forbidden, "user not found!"};
  return user;
}

bool Access::may(const std::string& user, Permission permission, Subject subject, const Name& name,
                 const broker::Catalog& catalog) {
  WorkBudget::spend_from_all(kCheckUnits);
  const broker::VhostDefinition* vhost = catalog.find_vhost(name.vhost);
  if (vhost == nullptr) return false;
  if (permissions_.size() == kCachedMax) permissions_.clear();
  return permissions_[{vhost->id, user}].is_allowed(catalog, vhost->id, user, permission, resource_name(subject, name));
}

MaybeError Access::check(const std::string& user, Permission permission, Subject subject, const Name& name,
                         const broker::Catalog& catalog) {
  if (MaybeError error = subject == Subject::service ? check_service_name(name) : check_value_name(name)) return error;
  if (may(user, permission, subject, name, catalog)) return {};
  return Error{
      Status::forbidden,
      fmt::format("user '{}' may not {} '{}' in vhost '{:.255}', or that vhost does not exist", user,
                  permission == Permission::read ? "read" : "write", resource_name(subject, name), name.vhost)};
}

}  // namespace warren::registry
