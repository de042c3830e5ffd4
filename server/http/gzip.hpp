// Compresses HTTP responses (RFC 1952).
#pragma once

#include <zlib.h>

#include <memory>
#include <string>
#include <string_view>

namespace warren::server {

// Compresses one text, which may arrive in parts. Favors speed over size, since a response is read only once.
class GzipWriter {
 public:
  GzipWriter();

  // Compresses a part and appends the available output, which may be empty until the last part.
  void write(std::string_view part, bool is_last, std::string& out);

 private:
  struct End {
    void operator()(z_stream* stream) const;
  };
  std::unique_ptr<z_stream, End> stream_;
};

}  // namespace warren::server
