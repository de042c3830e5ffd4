// The client of ../test_under_load.py for the Java client.
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

public class Keyed {
  public static void main(String[] arguments) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> System.exit(1));
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(Integer.parseInt(arguments[0]));
    factory.setAutomaticRecoveryEnabled(false);
    Connection connection = factory.newConnection();
    consume(connection.createChannel());
    publish(connection.createChannel(), arguments[1]);
  }

  static void consume(Channel channel) throws Exception {
    channel.basicQos(20);
    channel.basicConsume("q", false, (tag, delivery) -> {
      String flag = delivery.getEnvelope().isRedeliver() ? "again" : "first";
      System.out.println("delivered " + System.nanoTime() + " " + flag + " " + new String(delivery.getBody()));
      channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
    }, tag -> System.exit(1));
  }

  static void publish(Channel channel, String name) throws Exception {
    ConcurrentSkipListMap<Long, String> open = new ConcurrentSkipListMap<>();
    channel.confirmSelect();
    channel.addConfirmListener((tag, multiple) -> {
      Map<Long, String> confirmed = open.subMap(multiple ? 0 : tag, tag + 1);
      confirmed.values().forEach(body -> System.out.println("confirmed " + body));
      confirmed.clear();
    }, (tag, multiple) -> open.subMap(multiple ? 0 : tag, tag + 1).clear());
    for (int number = 0; ; ++number) {
      String key = "k" + number / 2 % 50;
      String body = name + " " + number + " " + key;
      open.put(channel.getNextPublishSeqNo(), body);
      channel.basicPublish("", "q",
          new AMQP.BasicProperties.Builder().deliveryMode(2).headers(Map.of("x-partition-key", key)).build(), body.getBytes());
      if (number % 5 == 0) Thread.sleep(20);
    }
  }
}
