// The replies of Nacos's HTTP APIs v2 and v3, where they differ from those of v1.
#pragma once

#include "registry/nacos/http_calls.hpp"

namespace warren::registry::nacos {

// Wraps the body of a result or an error as the data of {"code": ..., "message": ..., "data": ...}. A zip archive is
// returned unchanged.
HttpReply wrap_result(HttpReply reply);

// ---- built from the registry's answer ----

HttpReply whole_instance_reply(const InstanceList& list, const Address& address);
// Replies with only the `hosts` array of a ServiceInfo.
HttpReply hosts_reply(const InstanceList& list, const ListFormat& format);
HttpReply service_details_reply(const Answer& answer);
JsonMap service_summary_json(const ServiceSummary& service);
HttpReply client_value_reply(const Answer& answer);
HttpReply value_details_reply(const Answer& answer);
JsonMap value_summary_json(const Value& value);

// ---- Reshape functions that convert a v1 reply ----

void only_data(HttpReply& reply);
void without_wrapping(HttpReply& reply);
void beat_code(HttpReply& reply);
void instance_fields(HttpReply& reply);
void service_names(HttpReply& reply);
// These two convert either one history entry or a page of entries.
void history_fields_v2(HttpReply& reply);
void history_fields_v3(HttpReply& reply);
void namespace_fields(HttpReply& reply);
void namespace_creation_v2(HttpReply& reply);
void namespace_creation_v3(HttpReply& reply);
void namespace_removal(HttpReply& reply);

// ---- Reshape functions that convert a v1 error ----

void override_error(HttpReply& reply);
void client_value_error(HttpReply& reply);
void import_error(HttpReply& reply);

}  // namespace warren::registry::nacos
