#include "registry/node/inbox.hpp"

#include <utility>

namespace warren::registry {

std::optional<Response> Inbox::add(Input input) {
  const auto* request = std::get_if<Request>(&input);
  const auto* gone = std::get_if<ClientGone>(&input);
  const ClientId client = request != nullptr ? request->client : gone != nullptr ? gone->client : 0;
  // A client's only request is bounded by the number of clients.
  if (request != nullptr && size_ >= kRequestsMax && by_client_.contains(client))
    return Response{client, request->id, Error{Status::unavailable, "too many requests are pending; try again later"}};
  std::list<Input>& own = by_client_[client];
  if (own.empty()) turns_.push_back(client);
  own.push_back(std::move(input));
  ++size_;
  return std::nullopt;
}

Input Inbox::take() {
  const auto own = by_client_.find(turns_.front());
  turns_.pop_front();
  Input next = std::move(own->second.front());
  own->second.pop_front();
  --size_;
  if (own->second.empty())
    by_client_.erase(own);
  else
    turns_.push_back(own->first);
  return next;
}

}  // namespace warren::registry
