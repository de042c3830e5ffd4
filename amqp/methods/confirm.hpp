// Methods of class confirm: publisher confirms.
#pragma once

#include <cstdint>
#include <string_view>

#include "amqp/methods/method_id.hpp"

namespace warren::amqp {

// The client sends this method.
struct ConfirmSelect {
  static constexpr MethodId id{85, 10};
  static constexpr std::string_view name = "confirm.select";

  bool nowait = false;

  template <class Self, class Visitor>
  static constexpr void fields(Self& self, Visitor& visit) {
    visit.bit("nowait", self.nowait);
  }
};

// The server sends this method.
struct ConfirmSelectOk {
  static constexpr MethodId id{85, 11};
  static constexpr std::string_view name = "confirm.select-ok";

  template <class Self, class Visitor>
  static constexpr void fields(Self&, Visitor&) {}
};

}  // namespace warren::amqp
