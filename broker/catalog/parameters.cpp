// ReplicatedCatalog commands about runtime parameters and global parameters.
#include <algorithm>
#include <string>
#include <utility>

#include "base/limits.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/catalog/tenants.hpp"

namespace warren::broker {

CheckError check_parameter(const SetParameter& wanted) {
  const auto too_long = [](std::string_view what, std::size_t bytes_max) {
    return precondition_failed("the " + std::string(what) + " of a parameter can be at most " +
                               std::to_string(bytes_max) + " bytes");
  };
  if (wanted.name.empty()) return precondition_failed("a parameter must have a name");
  if (wanted.vhost.empty() != wanted.component.empty())
    return precondition_failed("a virtual host parameter must have a component, and a global parameter must not");
  if (wanted.name.size() > limits::kParameterNameBytesMax) return too_long("name", limits::kParameterNameBytesMax);
  if (wanted.component.size() > limits::kComponentBytesMax) return too_long("component", limits::kComponentBytesMax);
  if (wanted.value.size() > limits::kParameterBytesMax) return too_long("value", limits::kParameterBytesMax);
  return {};
}

const ParameterDefinition* find_parameter(const Parameters& parameters, std::string_view component,
                                          std::string_view name) {
  const auto found = parameters.find({std::string(component), std::string(name)});
  return found == parameters.end() ? nullptr : &found->second;
}

const Parameters& Tenants::parameters(VhostId vhost) const {
  static const Parameters kNone;
  if (!vhost) return global_parameters_;
  const VhostRecord* found = this->vhost(vhost);
  return found == nullptr ? kNone : found->parameters;
}

Parameters* Tenants::parameters_of(std::string_view vhost) {
  if (vhost.empty()) return &global_parameters_;
  VhostRecord* found = this->vhost(vhost);
  return found == nullptr ? nullptr : &found->parameters;
}

void Tenants::insert(ParameterDefinition definition) {
  Parameters& parameters = definition.vhost ? vhost(definition.vhost)->parameters : global_parameters_;
  std::pair key(definition.component, definition.name);
  parameters.insert_or_assign(std::move(key), std::move(definition));
}

Tenants::ApplyResult Tenants::execute(const SetParameter& command) {
  CatalogChanges applied;
  Parameters* parameters = parameters_of(command.vhost);
  if (parameters == nullptr) return unknown_vhost(command.vhost);
  if (CheckError error = check_parameter(command)) return *error;
  const auto found = parameters->find({command.component, command.name});
  std::vector<ProgressMark> progress;
  if (found != parameters->end()) {
    const ParameterDefinition& former = found->second;
    if (former.value == command.value && former.author == command.author && (former.id == 0) == (command.id == 0))
      return applied;
    if (former.id == command.id) progress = former.progress;
  }
  if (found == parameters->end() && parameters->size() >= limits::kParametersMax)
    return precondition_failed("there can be at most " + std::to_string(limits::kParametersMax) +
                               " parameters per virtual host, and the same number of global parameters");
  const VhostId vhost = command.vhost.empty() ? VhostId() : this->vhost(command.vhost)->definition.id;
  insert(ParameterDefinition{.vhost = vhost,
                             .component = command.component,
                             .name = command.name,
                             .value = command.value,
                             .id = command.id,
                             .author = command.author,
                             .progress = std::move(progress)});
  applied.changes.push_back(ParameterSet{vhost, command.component, command.name});
  return applied;
}

Tenants::ApplyResult Tenants::execute(const ClearParameter& command) {
  CatalogChanges applied;
  Parameters* parameters = parameters_of(command.vhost);
  if (parameters == nullptr) return unknown_vhost(command.vhost);
  const auto found = parameters->find({command.component, command.name});
  if (found == parameters->end()) return applied;
  applied.changes.push_back(ParameterCleared{found->second.vhost, command.component, command.name});
  parameters->erase(found);
  return applied;
}

Tenants::ApplyResult Tenants::execute(const SetProgress& command) {
  Parameters* parameters = parameters_of(command.vhost);
  if (parameters == nullptr) return unknown_vhost(command.vhost);
  const auto found = parameters->find({command.component, command.name});
  if (found == parameters->end() || found->second.id != command.id) return CatalogChanges();
  if (command.is_finished) return execute(ClearParameter{command.vhost, command.component, command.name});
  std::vector<ProgressMark>& progress = found->second.progress;
  for (const ProgressMark& mark : command.marks) {
    const auto at = std::ranges::lower_bound(progress, mark.name, {}, &ProgressMark::name);
    if (at != progress.end() && at->name == mark.name)
      at->value = mark.value;
    else if (progress.size() < limits::kProgressMarksMax)
      progress.insert(at, mark);
  }
  return CatalogChanges{{ParameterSet{found->second.vhost, command.component, command.name, true}}};
}

}  // namespace warren::broker
