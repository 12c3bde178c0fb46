import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.transforms.Transformation;

/** Shows what the converters have made of a record. The file sink alone writes neither the key, nor a schema's name and version. */
public class Describe implements Transformation<SinkRecord> {
    @Override
    public SinkRecord apply(SinkRecord r) {
        var text = describe(r.keySchema(), r.key()) + ": " + describe(r.valueSchema(), r.value());
        return r.newRecord(r.topic(), r.kafkaPartition(), null, null, Schema.STRING_SCHEMA, text, r.timestamp());
    }

    private static String describe(Schema schema, Object data) {
        return schema.name() + " v" + schema.version() + " " + data;
    }

    @Override
    public ConfigDef config() {
        return new ConfigDef();
    }

    @Override
    public void configure(Map<String, ?> settings) {}

    @Override
    public void close() {}
}
