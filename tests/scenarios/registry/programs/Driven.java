// Drives nacos-client with the lines of its input, which ../test_client_libraries.py describes.
import com.alibaba.nacos.api.NacosFactory;
import com.alibaba.nacos.api.config.ConfigService;
import com.alibaba.nacos.api.config.listener.AbstractListener;
import com.alibaba.nacos.api.exception.NacosException;
import com.alibaba.nacos.api.naming.NamingService;
import com.alibaba.nacos.api.naming.listener.NamingEvent;
import com.alibaba.nacos.api.naming.pojo.Instance;
import java.util.List;
import java.util.Properties;
import java.util.Scanner;
import java.util.stream.Collectors;

public class Driven {
  static final String GROUP = "DEFAULT_GROUP";
  static NamingService naming;
  static ConfigService config;

  static String ports(List<Instance> instances) {
    return instances.stream().map(Instance::getPort).sorted().map(String::valueOf).collect(Collectors.joining(","));
  }

  static void open(String[] words) throws NacosException {
    if (naming != null) naming.shutDown();
    if (config != null) config.shutDown();
    Properties properties = new Properties();
    properties.put("serverAddr", words[1]);
    properties.put("redoDelayTime", "300");
    if (words.length > 2) {
      properties.put("username", words[2]);
      properties.put("password", words[3]);
    }
    naming = NacosFactory.createNamingService(properties);
    config = NacosFactory.createConfigService(properties);
  }

  static Object run(String[] words) throws NacosException {
    String name = words[1];
    switch (words[0]) {
      case "open" -> open(words);
      case "register" -> naming.registerInstance(name, "10.0.0.1", Integer.parseInt(words[2]));
      case "deregister" -> naming.deregisterInstance(name, "10.0.0.1", Integer.parseInt(words[2]));
      case "subscribe" -> naming.subscribe(name, event -> System.out.println("list " + name + " " + ports(((NamingEvent) event).getInstances())));
      case "listen" -> config.addListener(name, GROUP, new AbstractListener() {
        public void receiveConfigInfo(String text) {
          System.out.println("value " + name + " " + text);
        }
      });
      case "publish" -> {
        return config.publishConfig(name, GROUP, words[2]);
      }
      case "get" -> {
        return config.getConfig(name, GROUP, 3000);
      }
      default -> throw new IllegalArgumentException(words[0]);
    }
    return true;
  }

  public static void main(String[] arguments) {
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      try {
        System.out.println("result " + run(input.nextLine().split(" ")));
      } catch (NacosException error) {
        error.printStackTrace();
        System.out.println("result false");
      }
    }
    Runtime.getRuntime().halt(0);
  }
}
