#include "manage/http/http_response.hpp"

#include "base/limits.hpp"
#include "base/text/utf8.hpp"

namespace warren::manage {

HttpResponse error_response(unsigned status, std::string_view error, std::string_view reason) {
  return {status,
          to_json(JsonMap{{"error", error}, {"reason", shortened_text(reason, warren::limits::kEchoedBytesMax)}})};
}

HttpResponse bad_request(std::string_view reason) { return error_response(400, "bad_request", reason); }

HttpResponse not_found() { return error_response(404, "Object Not Found", "Not Found"); }

HttpResponse not_authorised(std::string_view reason) { return error_response(401, "not_authorised", reason); }

}  // namespace warren::manage
