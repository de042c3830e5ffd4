// The parts of the list of operations.
#pragma once

#include <initializer_list>
#include <vector>

#include "manage/protocol/operation.hpp"

namespace warren::manage {

std::vector<Operation> cluster_operations();
std::vector<Operation> health_operations();
std::vector<Operation> tenant_operations();
std::vector<Operation> policy_operations();
std::vector<Operation> definition_operations();
std::vector<Operation> mirror_operations();
std::vector<Operation> listing_operations();
std::vector<Operation> topology_operations();
std::vector<Operation> diagnostic_operations();
std::vector<Operation> inspection_operations();

std::vector<Operation> join(std::initializer_list<std::vector<Operation>> parts);

}  // namespace warren::manage
