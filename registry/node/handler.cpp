// Checks each kind of request, and answers it or proposes its command.
#include <fmt/format.h>

#include <utility>

#include "broker/catalog/checks.hpp"
#include "registry/node/queries.hpp"
#include "registry/node/registry.hpp"

namespace warren::registry {

namespace {

// The operation and its object, for a command of which is_definition() is true.
std::pair<std::string_view, const Name*> subject_of(const Command& command) {
  if (const auto* set = std::get_if<SetValue>(&command)) return {"set_config", &set->value.name};
  if (const auto* removal = std::get_if<RemoveValue>(&command)) return {"delete_config", &removal->name};
  if (const auto* set = std::get_if<SetService>(&command)) return {"set_service", &set->settings.service};
  if (const auto* removal = std::get_if<DeleteService>(&command)) return {"delete_service", &removal->service};
  if (const auto* set = std::get_if<SetOverride>(&command)) return {"update_instance", &set->values.service};
  if (const auto* added = std::get_if<Register>(&command)) return {"register_instance", &added->registration.service};
  return {"deregister_instance", &std::get<Deregister>(command).service};
}

// In the form of the broker's audit log. The line does not wait for the result, which may never be known.
std::string audit_line(const Command& command, std::string_view user, std::string_view address) {
  const auto [operation, name] = subject_of(command);
  return fmt::format("admin: {}: name {:?}, group {:?}, vhost {:?}: requested by user {:?} from {}", operation,
                     name->name, name->group, name->vhost, user, address);
}

}  // namespace

// Lives for one request. A call returns none if its response follows later.
class Registry::Handler {
 public:
  using Reply = std::optional<Outcome>;

  Handler(Registry& registry, const Request& request, const View& view, std::string user)
      : registry_(registry), store_(registry.store_), request_(request), view_(view), user_(std::move(user)) {}

  Reply operator()(Register& call, Answer answer = {});
  Reply operator()(Deregister& call);
  Reply operator()(SetOverride& call);
  Reply operator()(SetService& call);
  Reply operator()(DeleteService& call);
  Reply operator()(SetValue& call);
  Reply operator()(RemoveValue& call);
  Reply operator()(RollBack& call);
  Reply operator()(Beat& call);
  Reply operator()(GetInstances& call);
  Reply operator()(Subscribe& call);
  Reply operator()(Listen& call);
  Reply operator()(IssueToken&) { return Answer(registry_.access_.issue(user_, request_.credentials, view_)); }
  Reply operator()(CheckLogin&) { return Answer(); }
  template <class Query>
  Reply operator()(Query& call) {
    return Queries{store_, registry_.access_, view_, user_}(call);
  }

 private:
  MaybeError check_read(Subject subject, const Name& name) {
    return registry_.access_.check(user_, Permission::read, subject, name, view_.catalog);
  }
  MaybeError check_write(Subject subject, const Name& name);
  MaybeError check_with_metadata(const auto& record) const {
    if (MaybeError error = check_metadata_size(record.metadata, registry_.settings_.metadata_bytes_max)) return error;
    return registry::check(record);
  }
  Connection connection() const { return {view_.process.node, view_.process.incarnation, request_.client}; }
  Reply propose(const Command& command, Answer answer = {});
  // For commands that may need more memory.
  Reply propose_unless_alarm(const Command& command, Answer answer = {});

  Registry& registry_;
  const RegistryStore& store_;
  const Request& request_;
  const View& view_;
  const std::string user_;
};

void Registry::on(Request& request, const View& view) {
  Handler::Reply reply;
  if (!view.is_serving)
    reply = Error{Status::unavailable, "this node is not currently serving clients"};
  else if (Result<std::string, Error> user = access_.authenticate(request, view))
    reply = std::visit(Handler(*this, request, view, *std::move(user)), request.call);
  else
    reply = user.error();
  if (reply) effects_.outputs.emplace_back(Response{request.client, request.id, *std::move(reply)});
}

MaybeError Registry::Handler::check_write(Subject subject, const Name& name) {
  if (MaybeError error = registry_.access_.check(user_, Permission::write, subject, name, view_.catalog)) return error;
  if (subject == Subject::config || name != broker_service()) return {};
  return Error{Status::invalid,
               fmt::format("the service {} lists the broker's nodes and is read-only", kBrokerService)};
}

Registry::Handler::Reply Registry::Handler::propose(const Command& command, Answer answer) {
  Outbox& outbox = is_definition(command) ? registry_.definitions_ : registry_.ephemeral_;
  if (!outbox.add(command, Outbox::Requester{request_.client, request_.id, std::move(answer)}))
    return Error{Status::unavailable, "too many registry changes are pending; try again later"};
  // Requests without a client come from operations of the broker, which log themselves.
  if (is_definition(command) && request_.client != 0)
    registry_.effects_.audit_lines.push_back(audit_line(command, user_, request_.address));
  return std::nullopt;
}

Registry::Handler::Reply Registry::Handler::propose_unless_alarm(const Command& command, Answer answer) {
  // Operations check alarms themselves, and the import at the start must succeed in spite of one.
  if (view_.has_alarm && !request_.credentials.is_operator())
    return Error{Status::unavailable, "a node has a memory or disk alarm"};
  return propose(command, std::move(answer));
}

// ---- services ----

Registry::Handler::Reply Registry::Handler::operator()(Register& call, Answer answer) {
  Registration& added = call.registration;
  if (MaybeError error = check_write(Subject::service, added.service)) return *error;
  if (added.instances.empty() || added.instances.size() > kBatchInstancesMax)
    return Error{Status::invalid, fmt::format("a registration must contain 1 to {} instances", kBatchInstancesMax)};
  for (const Instance& instance : added.instances)
    if (MaybeError error = check_with_metadata(instance)) return *error;
  if (size_of(added) > Settings::kValueBytesMost)
    return Error{Status::invalid,
                 fmt::format("the registration is too large (limit: {} bytes)", Settings::kValueBytesMost)};
  if (added.lifetime == Lifetime::connection) {
    added.connection = connection();
    registry_.registrants_[request_.client] = user_;
  }
  return propose_unless_alarm(std::move(call), std::move(answer));
}

Registry::Handler::Reply Registry::Handler::operator()(Deregister& call) {
  if (MaybeError error = check_write(Subject::service, call.service)) return *error;
  if (call.lifetime == Lifetime::connection) return propose(Deregister{call.service, call.lifetime, {}, connection()});
  if (MaybeError error = registry::check(Instance{call.address})) return *error;
  return propose(std::move(call));
}

Registry::Handler::Reply Registry::Handler::operator()(SetOverride& call) {
  if (MaybeError error = check_write(Subject::service, call.values.service)) return *error;
  if (MaybeError error = check_with_metadata(call.values.instance)) return *error;
  return propose_unless_alarm(std::move(call));
}

Registry::Handler::Reply Registry::Handler::operator()(SetService& call) {
  if (MaybeError error = check_write(Subject::service, call.settings.service)) return *error;
  if (MaybeError error = check_with_metadata(call.settings)) return *error;
  return propose_unless_alarm(std::move(call));
}

Registry::Handler::Reply Registry::Handler::operator()(DeleteService& call) {
  if (MaybeError error = check_write(Subject::service, call.service)) return *error;
  return propose(std::move(call));
}

Registry::Handler::Reply Registry::Handler::operator()(Beat& call) {
  if (MaybeError error = check_write(Subject::service, call.service)) return *error;
  // The client must find a node whose beats reach the leader.
  if (!view_.leader) return Error{Status::unavailable, "this node is cut off from its cluster"};
  const Registration* known = store_.services().find(call.service, call.instance.address);
  const Instance& instance = known != nullptr ? known->instances.front() : call.instance;
  const BeatAnswer answer{known != nullptr || call.may_register,
                          beat_times(instance.metadata).value_or(BeatTimes()).interval_ms};
  if (known == nullptr && call.may_register) {
    Register added{{0, std::move(call.service), Lifetime::beats, {}, {std::move(call.instance)}}};
    return (*this)(added, answer);
  }
  if (known == nullptr || known->lifetime != Lifetime::beats) return Answer(answer);
  registry_.reports_.add(known->id);
  return instance.is_unhealthy ? propose(SetHealth{known->id, Health::healthy}, answer) : Answer(answer);
}

Registry::Handler::Reply Registry::Handler::operator()(GetInstances& call) {
  if (MaybeError error = check_read(Subject::service, call.service)) return *error;
  return Answer(registry_.list(call.service, view_));
}

Registry::Handler::Reply Registry::Handler::operator()(Subscribe& call) {
  if (!call.on) registry_.subscribers_.remove(call.service, request_.client);
  if (MaybeError error = check_read(Subject::service, call.service)) return *error;
  const ListPtr list = registry_.list(call.service, view_);
  if (!call.on) return Answer(list);
  if (MaybeError error = registry_.subscribers_.add(call.service, request_.client, user_)) return *error;
  registry_.effects_.outputs.emplace_back(Response{request_.client, request_.id, Answer(list)});
  registry_.effects_.outputs.emplace_back(ListPush{list, {request_.client}});
  return std::nullopt;
}

// ---- values ----

Registry::Handler::Reply Registry::Handler::operator()(SetValue& call) {
  if (MaybeError error = check_write(Subject::config, call.value.name)) return *error;
  if (const std::uint64_t most = registry_.settings_.value_bytes_max; call.value.content.size() > most)
    return Error{Status::invalid, fmt::format("the content is too long: registry.value_size_max is {}", most)};
  if (MaybeError error = registry::check(call.value)) return *error;
  if (call.expected_md5.size() > call.value.md5.size()) return Error{Status::invalid, "casMd5 is not an MD5 hash"};
  call.author = {user_, request_.address};
  return propose_unless_alarm(std::move(call));
}

Registry::Handler::Reply Registry::Handler::operator()(RemoveValue& call) {
  if (MaybeError error = check_write(Subject::config, call.name)) return *error;
  return propose(RemoveValue{std::move(call.name), {user_, request_.address}});
}

Registry::Handler::Reply Registry::Handler::operator()(RollBack& call) {
  const Outcome found = Queries{store_, registry_.access_, view_, user_}(GetHistory{call.name, {}, call.id});
  if (!found || call.id == 0)
    return found ? Error{Status::invalid, "history entries are numbered from 1"} : found.error();
  const HistoryEntry& entry = *std::get<Page<HistoryPtr>>(*found).items.front();
  RemoveValue removal{call.name};
  SetValue former{entry.value};
  return entry.edit == Edit::created ? (*this)(removal) : (*this)(former);
}

Registry::Handler::Reply Registry::Handler::operator()(Listen& call) {
  if (call.values.size() > Watchers::kPerClientMax)
    return Error{Status::invalid, fmt::format("a client can listen to at most {} configs", Watchers::kPerClientMax)};
  StaleValues stale;
  for (const Listen::Known& known : call.values) {
    if (!call.on) registry_.listeners_.remove(known.name, request_.client);
    if (MaybeError error = call.on ? check_read(Subject::config, known.name) : MaybeError()) return *error;
  }
  for (std::size_t i = 0; call.on && i < call.values.size(); ++i) {
    const auto& [name, md5] = call.values[i];
    if (MaybeError error = registry_.listeners_.add(name, request_.client, user_)) return *error;
    // Without a leader this node would not say that the value is absent, and the client would ask in a loop.
    const ValuePtr value = store_.values().find(name);
    if (value ? value->md5 != md5 : !md5.empty() && view_.leader) stale.indexes.push_back(i);
    registry_.has_hidden_absence_ |= !value && !md5.empty() && !view_.leader;
  }
  return Answer(std::move(stale));
}

}  // namespace warren::registry

template struct warren::OutOfLine<warren::registry::CallVariant>;
