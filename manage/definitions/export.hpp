// Writes the catalog as a definitions file of RabbitMQ.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/text/json.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/core/text_source.hpp"
#include "registry/store/store.hpp"

namespace warren::manage {

// Returns all definitions in steps, as one JSON object with one line per definition. Equal catalogs give equal texts.
// Leaves out what RabbitMQ does: exclusive queues, names that begin with "amq.", and the bindings of the default
// exchange. Definitions that change meanwhile may be missing or included. Includes those of the registry.
// If a vhost is named, the text has only its parameters, policies, queues, exchanges and bindings, without its name, so
// that the file can be imported into another vhost.
std::shared_ptr<TextSource> export_source(const broker::Catalog& catalog, std::string vhost = {});

// Selects the definitions of a partial export.
class ExportFilter {
 public:
  virtual bool wants(const broker::QueueDefinition& queue) = 0;
  virtual bool wants(const broker::ExchangeDefinition& exchange) = 0;
  virtual bool wants(const broker::Binding& binding) = 0;
  // For an element of any other list of the file, such as "users". May change what is written.
  virtual bool wants(std::string_view list, JsonMap& definition) = 0;

 protected:
  ~ExportFilter() = default;
};

// Returns a definitions file with what the filter wants, in one step. `store`: null leaves out the registry.
std::string export_selected(const broker::Catalog& catalog, const registry::RegistryStore* store, ExportFilter& filter);

// The global parameters for VhostId(), without a component; otherwise those of a vhost, which in RabbitMQ include its
// limits and operator policies. The values are JSON text.
JsonList parameter_rows(const broker::Catalog& catalog, VhostId vhost);

}  // namespace warren::manage
