// Methods of class tx: transactions on a channel.
#pragma once

#include <cstdint>
#include <string_view>

#include "amqp/methods/method_id.hpp"

namespace warren::amqp {

// The client sends this method.
struct TxSelect {
  static constexpr MethodId id{90, 10};
  static constexpr std::string_view name = "tx.select";

  template <class Self, class Visitor>
  static constexpr void fields(Self&, Visitor&) {}
};

// The server sends this method.
struct TxSelectOk {
  static constexpr MethodId id{90, 11};
  static constexpr std::string_view name = "tx.select-ok";

  template <class Self, class Visitor>
  static constexpr void fields(Self&, Visitor&) {}
};

// The client sends this method.
struct TxCommit {
  static constexpr MethodId id{90, 20};
  static constexpr std::string_view name = "tx.commit";

  template <class Self, class Visitor>
  static constexpr void fields(Self&, Visitor&) {}
};

// The server sends this method.
struct TxCommitOk {
  static constexpr MethodId id{90, 21};
  static constexpr std::string_view name = "tx.commit-ok";

  template <class Self, class Visitor>
  static constexpr void fields(Self&, Visitor&) {}
};

// The client sends this method.
struct TxRollback {
  static constexpr MethodId id{90, 30};
  static constexpr std::string_view name = "tx.rollback";

  template <class Self, class Visitor>
  static constexpr void fields(Self&, Visitor&) {}
};

// The server sends this method.
struct TxRollbackOk {
  static constexpr MethodId id{90, 31};
  static constexpr std::string_view name = "tx.rollback-ok";

  template <class Self, class Visitor>
  static constexpr void fields(Self&, Visitor&) {}
};

}  // namespace warren::amqp
