// Writes the catalog as a definitions file of RabbitMQ.
#pragma once

#include <memory>
#include <string>

#include "broker/catalog/catalog.hpp"
#include "manage/service/text_source.hpp"

namespace warren::manage {

// Appends all definitions as one JSON object, with one line per definition. Equal catalogs give equal texts. Leaves out
// what RabbitMQ does: exclusive queues, names that begin with "amq.", and the bindings of the default exchange.
void export_definitions(const broker::Catalog& catalog, std::string& out);

// Returns the text in steps; if a vhost is named, that of export_vhost(). Definitions that change meanwhile may be
// missing or included. The text also has the definitions of the registry, if there are any.
std::shared_ptr<TextSource> export_source(const broker::Catalog& catalog, std::string vhost = {});

// Appends the parameters, policies, queues, exchanges and bindings of one vhost, without its name, so that the file can
// be imported into another vhost. Requires: a vhost of this catalog.
void export_vhost(const broker::Catalog& catalog, const broker::VhostDefinition& vhost, std::string& out);

}  // namespace warren::manage
