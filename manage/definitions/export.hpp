// Writes the catalog as a RabbitMQ definitions file.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/text/json.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/core/text_source.hpp"
#include "registry/store/store.hpp"

namespace warren::manage {

// Returns a source that produces all definitions, including the service registry's, in steps. The text is one JSON
// object with one line per definition, and equal catalogs give equal texts. Like RabbitMQ, it omits exclusive queues,
// names that begin with "amq.", and the bindings of the default exchange. Definitions that change meanwhile may be
// missing or included. If `vhost` is given, the text contains only its parameters, policies, queues, exchanges and
// bindings, without the vhost's name, so that the file can be imported into another vhost.
std::shared_ptr<TextSource> export_source(const broker::Catalog& catalog, std::string vhost = {});

// Selects the definitions of a partial export.
class ExportFilter {
 public:
  virtual bool wants(const broker::QueueDefinition& queue) = 0;
  virtual bool wants(const broker::ExchangeDefinition& exchange) = 0;
  virtual bool wants(const broker::Binding& binding) = 0;
  // Whether to export an element of any other list in the file, such as "users". May modify the definition.
  virtual bool wants(std::string_view list, JsonMap& definition) = 0;

 protected:
  ~ExportFilter() = default;
};

// Returns a definitions file with what the filter selects, in one step. The registry is omitted if `store` is null.
std::string export_selected(const broker::Catalog& catalog, const registry::RegistryStore* store, ExportFilter& filter);

// Returns the parameters of a vhost, which as in RabbitMQ include its limits and operator policies. For VhostId(),
// returns the global parameters, without a component. The values are JSON text.
JsonList parameter_rows(const broker::Catalog& catalog, VhostId vhost);

}  // namespace warren::manage
