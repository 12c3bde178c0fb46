import static org.apache.kafka.streams.CloseOptions.GroupMembershipOperation.LEAVE_GROUP;

import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StoreQueryParameters;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.InvalidStateStoreException;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.processor.StateRestoreListener;
import org.apache.kafka.streams.state.QueryableStoreTypes;
import org.apache.kafka.streams.state.Stores;
import sun.misc.Signal;

/**
 * RestoredTable BROKERS STATE TOPIC KEYS keeps the table of a topic in a store, and uses the topic itself as the changelog. It
 * prints "filled" when it has all keys, and "restored RECORDS in MILLISECONDS" when it has restored them. On SIGTERM it leaves its
 * consumer group and ends.
 */
public class RestoredTable {
  private static long began;

  public static void main(String[] args) throws Exception {
    Properties config = new Properties();
    config.put(StreamsConfig.APPLICATION_ID_CONFIG, "table");
    config.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, args[0]);
    config.put(StreamsConfig.STATE_DIR_CONFIG, args[1]);
    config.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, 500);
    config.put(StreamsConfig.TOPOLOGY_OPTIMIZATION_CONFIG, StreamsConfig.OPTIMIZE);
    config.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.ByteArraySerde.class);
    config.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.ByteArraySerde.class);

    StreamsBuilder builder = new StreamsBuilder();
    builder.table(args[2], Materialized.as(Stores.persistentKeyValueStore("rows")));
    CountDownLatch end = new CountDownLatch(1);
    KafkaStreams streams = new KafkaStreams(builder.build(config), config);
    streams.setGlobalStateRestoreListener(new Timed());
    Signal.handle(new Signal("TERM"), signal -> end.countDown());
    streams.start();
    while (end.getCount() > 0 && rows(streams) < Long.parseLong(args[3])) {
      Thread.sleep(100);
    }
    System.out.println("filled");
    end.await();
    boolean closed = streams.close(CloseOptions.timeout(Duration.ofSeconds(60)).withGroupMembershipOperation(LEAVE_GROUP));
    System.exit(closed ? 0 : 1);
  }

  private static long rows(KafkaStreams streams) {
    try {
      return streams.store(StoreQueryParameters.fromNameAndType("rows", QueryableStoreTypes.keyValueStore())).approximateNumEntries();
    } catch (InvalidStateStoreException e) {
      return 0; // not ready yet
    }
  }

  private static class Timed implements StateRestoreListener {
    @Override
    public void onRestoreStart(TopicPartition partition, String store, long from, long to) {
      began = System.nanoTime();
    }

    @Override
    public void onBatchRestored(TopicPartition partition, String store, long offset, long records) {}

    @Override
    public void onRestoreEnd(TopicPartition partition, String store, long records) {
      System.out.println("restored " + records + " in " + (System.nanoTime() - began) / 1_000_000);
    }
  }
}
