// SPDX-License-Identifier: Apache-2.0
// A sender, a receiver and an observer, each at the port of its own node.
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import java.util.Map;
import java.util.concurrent.CountDownLatch;

public class Tasks {
  static Connection connect(String port) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(Integer.parseInt(port));
    return factory.newConnection();
  }

  public static void main(String[] ports) throws Exception {
    try (Connection sender = connect(ports[0])) {
      Channel channel = sender.createChannel();
      channel.queueDeclare("java-tasks", true, false, false, null);
      channel.confirmSelect();
      for (int i = 0; i < 3; i++) {
        var properties = new AMQP.BasicProperties.Builder().deliveryMode(2).headers(Map.of("number", i)).build();
        channel.basicPublish("", "java-tasks", properties, "task".getBytes());
      }
      channel.waitForConfirmsOrDie();
    }
    try (Connection receiver = connect(ports[1])) {
      Channel channel = receiver.createChannel();
      CountDownLatch done = new CountDownLatch(3);
      channel.basicQos(1);
      channel.basicConsume("java-tasks", false, (tag, task) -> {
        Object number = task.getProperties().getHeaders().get("number");
        System.out.println(new String(task.getBody()) + " " + number + " " + number.getClass().getSimpleName());
        channel.basicAck(task.getEnvelope().getDeliveryTag(), false);
        done.countDown();
      }, tag -> {});
      done.await();
    }
    try (Connection observer = connect(ports[2])) {
      System.out.println("left " + observer.createChannel().messageCount("java-tasks"));
    }
  }
}
