#include "base/password.hpp"

#include <doctest/doctest.h>

namespace warren {

TEST_CASE("a password matches only its own hash") {
  const std::string hash = hash_password("guest", 0x01020304);
  CHECK(password_matches(hash, "guest"));
  CHECK_FALSE(password_matches(hash, "Guest"));
  CHECK_FALSE(password_matches(hash, "guest "));
  CHECK_FALSE(password_matches(hash_password("other", 0x01020304), "guest"));
}

TEST_CASE("the text form is the one in RabbitMQ's documentation") {
  // Salt 0x908DC60A, password "test12" (rabbitmq.com, "Passwords").
  CHECK(hash_password("test12", 0x908DC60A) == "kI3GCqW5JLMJa4iX1lo7X4D6XbYqlLgxIs30+P6tENUV2POR");
}

TEST_CASE("hashes of every algorithm of RabbitMQ match their password") {
  struct Row {
    std::string_view hash;
    std::string_view password;
    std::string_view algorithm;
  };
  for (const Row& row :
       {Row{"mI3nUVJ/Re/D2xH7NOd8qv64suMaMpdi78FkIZiy2FlAI6xe", "guest", kPasswordSha256},
        Row{"kI3GChuNuIYf8lRbCCxZjgjKwsY19ns6+uFO0zcXRBGA/XGJPYD8OWMy7EB8TaOmAzjP2azv84GbINYwX2cDWb4DHnc=", "test12",
            kPasswordSha512},
        Row{"kI3GChNpte2FApYFXScl+0dIluk=", "test12", kPasswordMd5}}) {
    CAPTURE(row.algorithm);
    CHECK(password_matches(row.hash, row.password));
    CHECK_FALSE(password_matches(row.hash, "Test12"));
    CHECK_FALSE(password_matches(row.hash, ""));
    CHECK(hashing_algorithm(row.hash) == row.algorithm);
  }
}

TEST_CASE("a text that is no hash has no algorithm") {
  for (const std::string& text : {std::string(), std::string("guest"), std::string(48, '!'), std::string(28, '='),
                                  std::string(28, 'A'), std::string(47, 'A') + '='})
    CHECK(hashing_algorithm(text).empty());
}

TEST_CASE("equal passwords have different hashes with different salts") {
  CHECK(hash_password("guest", 1) != hash_password("guest", 2));
}

TEST_CASE("an empty password matches nothing") {
  CHECK_FALSE(password_matches(hash_password("", 7), ""));
  CHECK_FALSE(password_matches("", ""));
}

TEST_CASE("an undecodable hash matches nothing") {
  CHECK_FALSE(password_matches("", "guest"));
  CHECK_FALSE(password_matches("guest", "guest"));
  CHECK_FALSE(password_matches(std::string(48, '!'), "guest"));
  CHECK_FALSE(password_matches(hash_password("guest", 1).substr(1), "guest"));
}

TEST_CASE("a slow hash matches the password of the fast hash that it was made of") {
  // The expected text comes from hashlib.pbkdf2_hmac of Python.
  const std::string slow = slow_hash_of(hash_password("guest", 7), {1, 2, 3, 4}, 1000);
  CHECK(slow == "AAAD6AAAAAcAAAABAAAAAgAAAAMAAAAEwmk+E9ufOnG8O0VRjs4tqDgL6k6ZiK6WNVs8Bf+JrJg=");
  CHECK(hashing_algorithm(slow) == kPasswordPbkdf2);
  CHECK_FALSE(is_fast_hash(slow));
  CHECK(password_matches(slow, "guest"));
  CHECK_FALSE(password_matches(slow, "other"));
  const std::string sha512 =
      "AAAAB3xx/I+gn3WYkUREfMjbXkmpeuvo5KFLtL7CUagdjl+eARh9utONIoVihuncEpbk3B613Y6FBFDHnA3lhW+p8Fs=";
  CHECK(password_matches(slow_hash_of(sha512, {}, 1), "guest"));
}

TEST_CASE("a slow hash with an unknown algorithm or with too much work is invalid") {
  const std::string rest = slow_hash_of(hash_password("guest", 7), {}, 1).substr(8);
  CHECK(is_slow_hash("AAAAAQAA" + rest));
  for (const char* head : {"AwAAAQAA", "AAAAAAAA", "AP///wAA"}) CHECK_FALSE(is_slow_hash(head + rest));
}

}  // namespace warren
