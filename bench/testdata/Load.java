import java.util.Arrays;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** One producer of Java's client. bench/defaults.go describes its arguments and its output. */
public class Load {
    public static void main(String[] args) {
        String topic = args[0];
        byte[] value = new byte[Integer.parseInt(args[1])];
        long rate = Long.parseLong(args[2]);
        long warmup = Long.parseLong(args[3]) * 1_000_000, measure = Long.parseLong(args[4]) * 1_000_000;
        Properties settings = new Properties();
        for (String setting : Arrays.copyOfRange(args, 5, args.length)) {
            String[] pair = setting.split("=", 2);
            settings.put(pair[0], pair[1]);
        }
        byte[][] keys = new byte[1000][];
        Arrays.setAll(keys, i -> Integer.toString(i).getBytes());
        long first = rate * warmup / 1_000_000_000, sent = 0;
        long[] took = new long[(int) (rate * measure / 1_000_000_000)];
        AtomicLong measured = new AtomicLong();
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.partitionsFor(topic);
            long start = System.nanoTime(), from = start + warmup, until = from + measure;
            for (; rate > 0 ? sent < first + took.length : System.nanoTime() < until; sent++) {
                long due = rate > 0 ? start + sent * 1_000_000_000 / rate : start, at = sent - first;
                while (System.nanoTime() < due) {
                    LockSupport.parkNanos(due - System.nanoTime());
                }
                producer.send(new ProducerRecord<>(topic, keys[(int) (sent % keys.length)], value), (stored, error) -> {
                    if (error != null) {
                        error.printStackTrace();
                        Runtime.getRuntime().halt(1);
                    }
                    long now = System.nanoTime();
                    if (now >= from && now < until) {
                        measured.incrementAndGet();
                    }
                    if (at >= 0 && at < took.length) {
                        took[(int) at] = now - due;
                    }
                });
            }
        }
        Arrays.sort(took);
        long p50 = took.length > 0 ? took[took.length / 2] : 0, p99 = took.length > 0 ? took[took.length * 99 / 100] : 0;
        System.out.println(sent + " " + measured + " " + p50 + " " + p99);
    }
}
