// Answers the read-only calls that search the registry's store.
#pragma once

#include <string>

#include "registry/node/access.hpp"
#include "registry/store/store.hpp"

namespace warren::registry {

// A visitor that answers one request, and exists only for its duration.
struct Queries {
  const RegistryStore& store;
  Access& access;
  const View& view;
  const std::string& user;

  Outcome operator()(const GetValue& call) const;
  Outcome operator()(const GetHistory& call) const;
  Outcome operator()(const SearchValues& call) const;
  Outcome operator()(const ListServices& call) const;
  Outcome operator()(const ListNamespaces& call) const;
};

}  // namespace warren::registry
