import static org.apache.kafka.streams.CloseOptions.GroupMembershipOperation.LEAVE_GROUP;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.connect.json.JsonDeserializer;
import org.apache.kafka.connect.json.JsonSerializer;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KGroupedStream;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.processor.StateRestoreListener;
import org.apache.kafka.streams.state.Stores;
import sun.misc.Signal;

/**
 * UserTotals BROKERS STATE [GUARANTEE] reads the JSON records {"u": USER, "n": NUMBER} of the topic "events". It counts and sums
 * them for each user, and for each user and second of event time. The results go to the topics "totals" and "seconds".
 *
 * The events have no keys, so they pass through the topic "app-users-repartition". The folder STATE has the stores
 * "total" and "second". Their changelogs are the topics "app-total-changelog" and "app-second-changelog". With the GUARANTEE
 * exactly_once_v2, the program writes a result for every event, and not only the last one before each commit.
 * The program prints "restored STORE" when it has read records from a changelog. On SIGTERM it leaves its consumer
 * group and ends.
 */
public class UserTotals {
  private static final Serde<String> TEXT = Serdes.String();
  private static final Serde<JsonNode> JSON = Serdes.serdeFrom(new JsonSerializer(), new JsonDeserializer());

  public static void main(String[] args) throws Exception {
    Properties config = new Properties();
    config.put(StreamsConfig.APPLICATION_ID_CONFIG, "app");
    config.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, args[0]);
    config.put(StreamsConfig.STATE_DIR_CONFIG, args[1]);
    config.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, 1000);
    config.put(StreamsConfig.REPARTITION_PURGE_INTERVAL_MS_CONFIG, 1000);
    config.put(StreamsConfig.producerPrefix("batch.size"), 1_000_000);
    config.put(StreamsConfig.GROUP_PROTOCOL_CONFIG, System.getenv().getOrDefault("GROUP_PROTOCOL", "classic"));
    if (args.length > 2) {
      config.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, args[2]);
      config.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
      config.put(StreamsConfig.consumerPrefix("session.timeout.ms"), 10_000); // the program is killed, and doesn't leave its group
    }

    CountDownLatch end = new CountDownLatch(1);
    KafkaStreams streams = new KafkaStreams(topology(), config);
    streams.setGlobalStateRestoreListener(new Restored());
    streams.setStateListener((state, before) -> {
      if (state == KafkaStreams.State.ERROR) {
        end.countDown();
      }
    });
    Signal.handle(new Signal("TERM"), signal -> end.countDown());
    streams.start();
    end.await();
    boolean failed = streams.state() == KafkaStreams.State.ERROR;
    boolean closed = streams.close(CloseOptions.timeout(Duration.ofSeconds(60)).withGroupMembershipOperation(LEAVE_GROUP));
    System.exit(closed && !failed ? 0 : 1);
  }

  private static Topology topology() {
    StreamsBuilder builder = new StreamsBuilder();
    KGroupedStream<String, JsonNode> users = builder.stream("events", Consumed.with(TEXT, JSON))
        .groupBy((key, event) -> event.get("u").asText(), Grouped.with("users", TEXT, JSON));
    users
        .aggregate(UserTotals::nothing, UserTotals::add,
            Materialized.<String, JsonNode>as(Stores.persistentKeyValueStore("total")).withKeySerde(TEXT).withValueSerde(JSON))
        .toStream()
        .to("totals", Produced.with(TEXT, JSON));
    Duration second = Duration.ofSeconds(1), grace = Duration.ofHours(1);
    users
        .windowedBy(TimeWindows.ofSizeAndGrace(second, grace))
        .aggregate(UserTotals::nothing, UserTotals::add,
            Materialized.<String, JsonNode>as(Stores.persistentWindowStore("second", grace.plus(second), second, false))
                .withKeySerde(TEXT).withValueSerde(JSON))
        .toStream()
        .map(UserTotals::withWindow)
        .to("seconds", Produced.with(TEXT, JSON));
    return builder.build();
  }

  private static JsonNode nothing() {
    return JsonNodeFactory.instance.objectNode().put("c", 0).put("s", 0);
  }

  private static JsonNode add(String user, JsonNode event, JsonNode total) {
    return JsonNodeFactory.instance.objectNode()
        .put("u", user)
        .put("c", total.get("c").asLong() + 1)
        .put("s", total.get("s").asLong() + event.get("n").asLong());
  }

  private static KeyValue<String, JsonNode> withWindow(Windowed<String> user, JsonNode total) {
    ObjectNode result = total.deepCopy();
    return KeyValue.pair(user.key(), result.put("w", user.window().startTime().toString()));
  }

  private static class Restored implements StateRestoreListener {
    @Override
    public void onRestoreStart(TopicPartition partition, String store, long from, long to) {}

    @Override
    public void onBatchRestored(TopicPartition partition, String store, long offset, long records) {}

    @Override
    public void onRestoreEnd(TopicPartition partition, String store, long records) {
      if (records > 0) {
        System.out.println("restored " + store);
      }
    }
  }
}
