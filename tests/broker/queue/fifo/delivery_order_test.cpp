#include "broker/queue/fifo/delivery_order.hpp"

#include <doctest/doctest.h>

namespace warren::broker {

TEST_CASE("an undelivered message is late if a later message was delivered") {
  DeliveryOrder order;
  for (Position position = 1; position <= 4; ++position) order.on_delivered(0, position);
  CHECK(order.undo_delivery(0, 2));
  CHECK_FALSE(order.undo_delivery(0, 4));
  CHECK_FALSE(order.undo_delivery(0, 3));
}

TEST_CASE("a message of another priority makes no message late") {
  DeliveryOrder order;
  order.on_delivered(0, 1);
  order.on_delivered(5, 9);
  CHECK_FALSE(order.undo_delivery(0, 1));
  CHECK_FALSE(order.undo_delivery(5, 9));
  order.on_delivered(5, 9);
  CHECK(order.undo_delivery(5, 8));
}

}  // namespace warren::broker
