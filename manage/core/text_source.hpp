// Long texts that a node produces in steps: no step delays its clients, and the whole text is never in memory.
#pragma once

#include <string>
#include <variant>

#include "manage/core/request_step.hpp"

namespace warren::manage {

struct TextContinues {};  // more follows; the text so far is sent, and the node may do other work first
struct TextEnds {};
// Asks the driver to run this query and pass its rows to the next step.
struct TextQuery {
  ShardQuery query;
  bool local_only = false;  // if false, all running nodes are queried
};
// The outcome of one step. An error is possible only before any text has been produced.
using TextProgress = std::variant<TextContinues, TextEnds, TextQuery, AdminError>;

class TextSource {
 public:
  virtual ~TextSource() = default;
  // Appends the next part of the text, if one is ready. Takes about a millisecond. `rows`: the result of the query that
  // the previous step returned. Not called again after TextEnds or an error. The client sets the pace, and may abandon
  // the text.
  virtual TextProgress step(Rows rows, const AdminContext& context, std::string& text) = 0;
};

}  // namespace warren::manage
