#include "auth/request_key.hpp"

#include <fmt/format.h>
#include <openssl/hmac.h>

#include <string>
#include <variant>

#include "base/check.hpp"

namespace warren::auth {
namespace {

// The length keeps ("ab", "c") apart from ("a", "bc").
void append_field(std::string& text, std::string_view field) {
  text.append(fmt::format("{}:", field.size())).append(field);
}

void append_question(std::string& text, const access::UserQuestion& question, std::string_view) {
  append_field(text, question.name);
  if (question.password) append_field(text, question.password->reveal());
}

void append_question(std::string& text, const access::AccessQuestion& asked, std::string_view address) {
  const access::Identity& user = asked.user->identity();
  const access::Question& question = asked.question;
  // Only the question for a vhost has the client's address.
  for (const std::string_view field :
       {name_of(question.resource), name_of(question.permission), std::string_view(question.vhost),
        std::string_view(question.name), std::string_view(question.routing_key),
        question.resource == access::Resource::vhost ? address : std::string_view(), std::string_view(user.name),
        std::string_view(user.dn), asked.user->password().reveal()})
    append_field(text, field);
  for (const std::string& tag : user.tags) append_field(text, tag);
}

}  // namespace

RequestKey key_of(const access::BackendRequest& request, const Secret& key) {
  std::string text = fmt::format("{} {} {} {} ", name_of(request.to.backend), request.to.is_cached,
                                 request.is_explained, request.question.index());
  std::visit([&](const auto& question) { append_question(text, question, request.address); }, request.question);
  const Secret fields = std::move(text);
  RequestKey result{};
  WARREN_CHECK(HMAC(EVP_sha256(), key.reveal().data(), static_cast<int>(key.reveal().size()),
                    reinterpret_cast<const unsigned char*>(fields.reveal().data()), fields.reveal().size(),
                    result.data(), nullptr),
               "OpenSSL computes an HMAC");
  return result;
}

}  // namespace warren::auth
