import java.io.BufferedReader;
import java.io.InputStreamReader;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.avro.AvroSchema;

/** Reads lines with a reader's and a writer's schema in turn, and prints the verdict of Confluent's checker for each pair. */
public class AvroJudge {
  public static void main(String[] args) throws Exception {
    var in = new BufferedReader(new InputStreamReader(System.in));
    for (String reader; (reader = in.readLine()) != null; ) {
      System.out.println(verdict(reader, in.readLine()));
    }
  }

  static String verdict(String readerText, String writerText) {
    AvroSchema reader, writer;
    try {
      reader = new AvroSchema(readerText);
      writer = new AvroSchema(writerText);
    } catch (RuntimeException e) {
      return "invalid";
    }
    var reasons = reader.isBackwardCompatible(writer);
    return reasons.isEmpty() ? "compatible" : reasons.toString().contains("matches multiple fields") ? "ambiguous" : "conflict";
  }
}
