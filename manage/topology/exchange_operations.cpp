// Listings of exchanges and bindings.
#include <algorithm>
#include <utility>

#include "manage/core/catalog_scan.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/lists/binding_list.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/topology/exchange_rows.hpp"

namespace warren::manage {
namespace {

// With the flag "global", every row names its vhost.
ColumnNames listed_columns(const JsonMap& arguments) {
  ColumnNames columns = columns_in(arguments);
  if (flag_of(arguments, "global") && std::ranges::count(columns, "vhost") == 0) columns.emplace_back("vhost");
  return columns;
}

RequestStep list_exchanges(const JsonMap& arguments, const AdminContext& context) {
  CatalogScan scan{.exchanges = exchanges_in(context.catalog, queried_vhost(arguments))};
  scan.on_exchange = [columns = listed_columns(arguments)](CatalogScan& self, const broker::Exchange& exchange,
                                                           const AdminContext& now) {
    self.rows.push_back(exchange_row(now.catalog, exchange, columns));
  };
  return run_scan(std::move(scan), context);
}

RequestStep list_bindings(const JsonMap& arguments, const AdminContext& context) {
  return run_scan(binding_scan(context.catalog, queried_vhost(arguments), listed_columns(arguments)), context);
}

const Operation kExchangeOperations[] = {
    {.name = "list_exchanges",
     .meaning = "Lists exchanges",
     .arguments = {{"columns", Presence::rest}},
     .options = {{.name = "global", .meaning = "include all virtual hosts"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing exchanges for vhost {vhost} ...",
     .columns = exchange_column_specs(),
     .shown = {"name", "type"},
     .run = list_exchanges,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/exchanges", respond_list},
                {"GET", "/api/exchanges/{vhost}", respond_list},
                {"GET", "/api/exchanges/{vhost}/{name}", respond_exchange}}},
    {.name = "list_bindings",
     .meaning = "Lists bindings",
     .arguments = {{"columns", Presence::rest}},
     .options = {{.name = "global", .meaning = "include all virtual hosts"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing bindings for vhost {vhost}...",
     .columns = binding_column_specs(),
     .shown = {"source_name", "source_kind", "destination_name", "destination_kind", "routing_key", "arguments"},
     .run = list_bindings,
     .required_tag = RequiredTag::management,
     .routes =
         {{.method = "GET", .path = "/api/bindings", .respond = respond_bindings, .list = all_bindings_step},
          {.method = "GET", .path = "/api/bindings/{vhost}", .respond = respond_bindings, .list = all_bindings_step},
          {.method = "GET",
           .path = "/api/exchanges/{vhost}/{source}/bindings/source",
           .respond = respond_plain_list,
           .list = bindings_step,
           .without_vhost = empty_list,
           .id = "list_bindings_from_exchange"},
          {.method = "GET",
           .path = "/api/exchanges/{vhost}/{destination}/bindings/destination",
           .respond = respond_plain_list,
           .list = bindings_step,
           .without_vhost = empty_list,
           .id = "list_bindings_to_exchange"},
          {.method = "GET",
           .path = "/api/queues/{vhost}/{destination}/bindings",
           .respond = respond_plain_list,
           .list = bindings_step,
           .without_vhost = empty_list,
           .id = "list_bindings_to_queue"},
          {.method = "GET",
           .path = "/api/bindings/{vhost}/e/{source}/q/{destination}",
           .respond = respond_plain_list,
           .list = bindings_step,
           .without_vhost = empty_list,
           .id = "list_bindings_from_exchange_to_queue"},
          {.method = "GET",
           .path = "/api/bindings/{vhost}/e/{source}/e/{destination}",
           .respond = respond_plain_list,
           .list = bindings_step,
           .without_vhost = empty_list,
           .id = "list_bindings_between_exchanges"},
          {.method = "GET",
           .path = "/api/bindings/{vhost}/e/{source}/q/{destination}/{properties_key}",
           .respond = respond_object,
           .list = bindings_step,
           .id = "get_binding"},
          {.method = "GET",
           .path = "/api/bindings/{vhost}/e/{source}/e/{destination}/{properties_key}",
           .respond = respond_object,
           .list = bindings_step,
           .id = "get_binding_between_exchanges"}}},
};

}  // namespace

std::span<const Operation> exchange_operations() { return kExchangeOperations; }

}  // namespace warren::manage
