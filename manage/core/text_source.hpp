// Long texts that a node produces in steps: no step delays its clients, and the whole text is never in memory.
#pragma once

#include <string>
#include <variant>

#include "manage/core/request_step.hpp"

namespace warren::manage {

struct TextContinues {};  // another step follows; other work of the node may come first, and the text so far is sent
struct TextEnds {};
// The next step with the rows of this query.
struct TextQuery {
  ShardQuery query;
  bool local_only = false;  // otherwise of all running nodes
};
// An error is possible only before the first text.
using TextProgress = std::variant<TextContinues, TextEnds, TextQuery, AdminError>;

class TextSource {
 public:
  virtual ~TextSource() = default;
  // Appends the next part of the text, if there is one already. Takes about a millisecond. `rows`: of the query that
  // the previous step returned. No further step follows TextEnds or an error. The client decides how soon the next step
  // follows, and may leave out the rest.
  virtual TextProgress step(Rows rows, const AdminContext& context, std::string& text) = 0;
};

}  // namespace warren::manage
