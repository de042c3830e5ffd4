#include "base/table_hash.hpp"

#include <doctest/doctest.h>
#include <openssl/evp.h>

#include <array>
#include <string>

#include "base/work_budget.hpp"

namespace warren::table_hash_test {
namespace {

std::uint64_t openssl_siphash13(const RandomKey& key, std::string_view input) {
  std::uint64_t hash = 0;
  std::size_t size = sizeof hash;
  unsigned compression_rounds = 1;
  unsigned finalization_rounds = 3;
  const std::array parameters{OSSL_PARAM_construct_size_t("size", &size),
                              OSSL_PARAM_construct_uint("c-rounds", &compression_rounds),
                              OSSL_PARAM_construct_uint("d-rounds", &finalization_rounds), OSSL_PARAM_construct_end()};
  REQUIRE(EVP_Q_mac(nullptr, "SIPHASH", nullptr, nullptr, parameters.data(), key.data(), sizeof key,
                    reinterpret_cast<const unsigned char*>(input.data()), input.size(),
                    reinterpret_cast<unsigned char*>(&hash), sizeof hash, nullptr) != nullptr);
  return hash;
}

}  // namespace

TEST_CASE("table_hash() is SipHash-1-3 of the context and the text, under the key that was set") {
  const std::uint64_t context = 0x1122334455667788;
  const std::string prefix(reinterpret_cast<const char*>(&context), sizeof context);
  for (const RandomKey key : {RandomKey{0x0706050403020100, 0x0f0e0d0c0b0a0908}, RandomKey{}}) {
    set_table_hash_key(key);
    for (std::string text; text.size() < 300; text += static_cast<char>(text.size() * 37)) {
      CAPTURE(text.size());
      CHECK(table_hash(text, context) == openssl_siphash13(key, prefix + text));
    }
  }
}

TEST_CASE("hashing a long text counts against the work of the step") {
  WorkBudget work;
  work.refill(1000);
  (void)table_hash("a name");
  CHECK(work.units_left() == 1000);
  (void)table_hash(std::string(100'000, 'x'));
  CHECK(work.spent());
}

}  // namespace warren::table_hash_test
