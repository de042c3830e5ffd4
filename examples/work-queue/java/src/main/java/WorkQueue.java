// A work queue that loses no task when a node or a worker fails.
//
//   mvn -q compile dependency:copy-dependencies
//   java -cp 'target/classes:target/dependency/*' WorkQueue work            # processes tasks until Ctrl-C
//   seq 100 | java -cp 'target/classes:target/dependency/*' WorkQueue send  # sends each line as a task
//
// AMQP_URLS is a comma-separated list of node URLs. It defaults to the cluster that `tools/run --nodes 3` starts.

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DeliverCallback;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.ShutdownSignalException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

public class WorkQueue {
  static final String[] URLS = System.getenv()
      .getOrDefault("AMQP_URLS", "amqp://localhost:5672,amqp://localhost:5673,amqp://localhost:5674").split(",");
  static final String QUEUE = "tasks";

  interface Action {
    void run(Channel channel) throws IOException, InterruptedException, TimeoutException;
  }

  /** Runs the action on each node in turn, until it returns without an error. */
  static void withFailover(Action action) throws Exception {
    for (int node = 0; ; node = (node + 1) % URLS.length) {
      var factory = new ConnectionFactory();
      factory.setUri(URLS[node]);
      factory.setConnectionTimeout(5000);
      factory.setRequestedHeartbeat(10); // seconds; detects a node that fails without closing the connection
      // The client's own recovery neither republishes unconfirmed messages nor restarts a canceled consumer.
      factory.setAutomaticRecoveryEnabled(false);
      try (Connection connection = factory.newConnection()) {
        Channel channel = connection.createChannel();
        channel.queueDeclare(QUEUE, /* durable */ true, false, false, Map.of("x-queue-type", "quorum"));
        action.run(channel);
        return;
      } catch (IOException | TimeoutException | ShutdownSignalException error) {
        Throwable reason = error.getCause() == null ? error : error.getCause();
        System.err.printf("%s:%d: %s; trying the next node%n", factory.getHost(), factory.getPort(), reason);
        Thread.sleep(1000);
      }
    }
  }

  static void send() throws Exception {
    var lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    var task = new AtomicReference<>(lines.readLine());
    withFailover(channel -> {
      var isReturned = new AtomicBoolean();
      channel.addReturnListener(message -> isReturned.set(true));
      channel.confirmSelect();
      while (task.get() != null) {
        byte[] body = task.get().getBytes(UTF_8);
        channel.basicPublish("", QUEUE, /* mandatory */ true, MessageProperties.PERSISTENT_TEXT_PLAIN, body);
        // A return arrives before its confirm. After an error, the task is resent on the next connection.
        if (!channel.waitForConfirms() || isReturned.get()) {
          throw new IOException("the queue did not accept the task");
        }
        System.out.println("sent " + task.get());
        task.set(lines.readLine());
      }
    });
  }

  /** Your work goes here. A task can be delivered twice after a failure, so the work must be idempotent. */
  static void perform(String task) {
    try {
      Thread.sleep(20);
    } catch (InterruptedException interruption) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(interruption);
    }
    System.out.println("done " + task);
  }

  static void consume(Channel channel) throws IOException {
    var end = new CompletableFuture<String>();
    DeliverCallback onDelivery = (tag, delivery) -> {
      perform(new String(delivery.getBody(), UTF_8));
      channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false); // ack only after the work is done
    };
    channel.basicQos(10);
    channel.basicConsume(QUEUE, /* autoAck */ false, onDelivery,
        tag -> end.complete("the broker canceled the consumer"),
        (tag, signal) -> end.complete(signal.getMessage()));
    throw new IOException(end.join());
  }

  public static void main(String[] arguments) throws Exception {
    switch (String.join(" ", arguments)) {
      case "send" -> send();
      case "work" -> withFailover(WorkQueue::consume);
      default -> {
        System.err.println("usage: WorkQueue send|work");
        System.exit(1);
      }
    }
  }
}
