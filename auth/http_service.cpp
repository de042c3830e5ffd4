#include "auth/http_service.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "base/limits.hpp"
#include "base/text/url.hpp"
#include "base/text/words.hpp"

namespace warren::auth {
namespace {

using access::BackendReply;
using access::Resource;

void add_fields(std::string& form, const access::AccessQuestion& asked, std::string_view address) {
  const access::Identity& user = asked.user->identity();
  const access::Question& question = asked.question;
  append_form_field(form, "username", user.name);
  append_form_field(form, "vhost", question.vhost);
  if (question.resource == Resource::vhost) {
    append_form_field(form, "ip", address);
  } else {
    append_form_field(form, "resource", name_of(question.resource));
    append_form_field(form, "name", question.name);
    append_form_field(form, "permission", name_of(question.permission));
  }
  append_form_field(form, "tags", fmt::format("{}", fmt::join(user.tags, " ")));
  if (question.resource != Resource::topic) return;
  append_form_field(form, "routing_key", question.routing_key);
  append_form_field(form, "variable_map.username", user.name);
  append_form_field(form, "variable_map.vhost", question.vhost);
}

// A service may repeat its request in an error.
std::string without_password(std::string text, const access::UserQuestion* login) {
  if (login == nullptr || !login->password || login->password->empty()) return text;
  const std::string_view password = login->password->reveal();
  std::string encoded = encode_percent(password);
  bool has_it = text.find(password) != text.npos || text.find(encoded) != text.npos;
  // A form may have '+' for a space.
  for (std::size_t at = encoded.find("%20"); at != encoded.npos; at = encoded.find("%20", at))
    encoded.replace(at, 3, "+");
  has_it |= text.find(encoded) != text.npos;
  return has_it ? "(hidden because it contains the password)" : text;
}

}  // namespace

const std::string& ServiceUrls::of(const access::BackendRequest& request) const {
  const auto* asked = std::get_if<access::AccessQuestion>(&request.question);
  if (asked == nullptr) return user;
  return asked->question.resource == Resource::vhost   ? vhost
         : asked->question.resource == Resource::topic ? topic
                                                       : resource;
}

Secret form_of(const access::BackendRequest& request) {
  std::string form;
  if (const auto* login = std::get_if<access::UserQuestion>(&request.question)) {
    append_form_field(form, "username", login->name);
    if (login->password) append_form_field(form, "password", login->password->reveal());
  } else {
    add_fields(form, std::get<access::AccessQuestion>(request.question), request.address);
  }
  return form;
}

BackendReply read_service_answer(const access::BackendRequest& request, unsigned status, std::string_view body) {
  if (status != 200 && status != 201)
    return BackendReply::failure(
        fmt::format("the service responded with status {}; both 'allow' and 'deny' require status 200", status));
  const auto* login = std::get_if<access::UserQuestion>(&request.question);
  const std::vector<std::string_view> words = words_of(body);
  const std::string verdict = words.empty() ? "" : in_lower_case(words.front());
  if (verdict == "deny") {
    const std::string reason =
        without_password(fmt::format("{}", fmt::join(words.begin() + 1, words.end(), " ")), login);
    return BackendReply::refusal(fmt::format("the service denied access{}{:.200}", reason.empty() ? "" : ": ", reason));
  }
  if (verdict != "allow")
    return BackendReply::failure(fmt::format("the service's response begins with neither 'allow' nor 'deny': {:.20}",
                                             without_password(words.empty() ? "" : std::string(words.front()), login)));
  BackendReply reply{BackendReply::Status::granted};
  if (login == nullptr) return reply;
  const auto is_too_long = [](std::string_view word) { return word.size() > limits::kShortStringBytesMax; };
  if (words.size() > limits::kUserTagsMax + 1 || std::ranges::any_of(words, is_too_long))
    return BackendReply::failure(
        fmt::format("the service's response contains more than {} tags, or a tag longer than {} bytes",
                    limits::kUserTagsMax, limits::kShortStringBytesMax));
  reply.identity.name = login->name;
  for (std::size_t i = 1; i < words.size(); ++i) reply.identity.tags.push_back(in_lower_case(words[i]));
  return reply;
}

}  // namespace warren::auth
