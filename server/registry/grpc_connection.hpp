// The socket of a Nacos client over gRPC.
#pragma once

#include <memory>
#include <string>

#include "server/registry/registry_client.hpp"
#include "server/transport/byte_stream.hpp"

namespace warren::server {

class GrpcConnection final : public RegistryClient, public std::enable_shared_from_this<GrpcConnection> {
 public:
  GrpcConnection(registry::ClientId id, ByteStream stream, std::string address, RegistryContext& context);

  void start() override { run_later(); }
  void on(registry::Response response) override {
    session_.on(std::move(response));
    run_later();
  }
  void on_changed(const registry::ListPtr& list) override {
    session_.on_changed(list);
    run_later();
  }
  void on_changed(const registry::Name& value) override {
    session_.on_changed(value);
    run_later();
  }
  bool tick(Instant now) override;
  void end() override {
    session_.end();
    run_later();
  }
  void close() override;
  bool has_login() const override { return session_.has_login(); }
  std::size_t held_output_bytes() const override { return held_bytes_; }

 private:
  // Schedules run(), so that all output of one event loop turn is sent in one write.
  void run_later();
  // Calls `work`. If it throws, logs the exception and closes the connection.
  void run_guarded(void (GrpcConnection::*work)());
  // Writes the session's pending output, and waits for the socket as needed.
  void run();
  void read();
  // Writes pending output to the socket. Returns false if the connection has failed.
  bool write();
  void set_held_bytes(std::size_t bytes);

  const registry::ClientId id_;
  ByteStream stream_;
  RegistryContext& context_;
  const std::string address_;  // the client's address, for the log
  registry::nacos::GrpcSession session_;
  std::string output_;  // output that the socket has not accepted yet
  std::size_t held_bytes_ = 0;
  bool is_scheduled_ = false;
  bool awaits_input_ = false;
  bool awaits_output_ = false;
  bool is_closed_ = false;
};

}  // namespace warren::server
