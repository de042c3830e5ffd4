#include "base/sha256.hpp"

#include <openssl/evp.h>

#include <memory>

#include "base/check.hpp"
#include "base/work_budget.hpp"

namespace warren {

// OpenSSL takes longer to look up the algorithm and create a context than to hash a short string.
Sha256 sha256(std::initializer_list<std::string_view> parts) {
  constexpr std::size_t kBytesPerWorkUnit = 4;
  thread_local const std::unique_ptr<EVP_MD, decltype(&EVP_MD_free)> algorithm(EVP_MD_fetch(nullptr, "SHA256", nullptr),
                                                                               EVP_MD_free);
  thread_local const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  bool is_done = context != nullptr && EVP_DigestInit_ex(context.get(), algorithm.get(), nullptr) == 1;
  for (const std::string_view part : parts) {
    WorkBudget::spend_from_all(part.size() / kBytesPerWorkUnit);
    is_done = is_done && EVP_DigestUpdate(context.get(), part.data(), part.size()) == 1;
  }
  Sha256 hash{};
  is_done = is_done && EVP_DigestFinal_ex(context.get(), hash.data(), nullptr) == 1;
  WARREN_CHECK(is_done, "OpenSSL provides SHA-256");
  return hash;
}

}  // namespace warren
