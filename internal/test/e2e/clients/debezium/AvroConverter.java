import com.fasterxml.jackson.databind.ObjectMapper;
import io.apicurio.registry.utils.converter.avro.AvroData;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.EncoderFactory;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.storage.Converter;

/**
 * Writes Avro for a Confluent-compatible registry. Maven Central lacks Confluent's converter, and Apicurio's converter needs Apicurio's own
 * API. So Apicurio's AvroData makes the schemas and values, and this class only registers the schemas and puts their ids in front.
 */
public class AvroConverter implements Converter {
    private final AvroData avro = new AvroData(100);
    private final ObjectMapper json = new ObjectMapper();
    private final Map<String, Integer> ids = new HashMap<>();
    private String registry, suffix;

    @Override
    public void configure(Map<String, ?> settings, boolean isKey) {
        registry = (String) settings.get("schema.registry.url");
        suffix = isKey ? "-key" : "-value";
    }

    @Override
    public byte[] fromConnectData(String topic, Schema schema, Object value) {
        if (value == null) {
            return null;
        }
        try {
            var written = avro.fromConnectSchema(schema);
            var out = new ByteArrayOutputStream();
            out.write(ByteBuffer.allocate(5).put((byte) 0).putInt(idOf(topic + suffix, written.toString())).array());
            new GenericDatumWriter<>(written).write(avro.fromConnectData(schema, value), EncoderFactory.get().directBinaryEncoder(out, null));
            return out.toByteArray();
        } catch (IOException | InterruptedException e) {
            throw new DataException(e);
        }
    }

    private int idOf(String subject, String schema) throws IOException, InterruptedException {
        if (!ids.containsKey(subject + schema)) {
            var request = HttpRequest.newBuilder(URI.create(registry + "/subjects/" + subject + "/versions"))
                .header("Content-Type", "application/vnd.schemaregistry.v1+json")
                .POST(HttpRequest.BodyPublishers.ofString(json.writeValueAsString(Map.of("schema", schema))));
            var answer = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build().send(request.build(), HttpResponse.BodyHandlers.ofString());
            if (answer.statusCode() != 200) {
                throw new IOException("register " + subject + ": " + answer.body());
            }
            ids.put(subject + schema, json.readTree(answer.body()).get("id").asInt());
        }
        return ids.get(subject + schema);
    }

    @Override
    public SchemaAndValue toConnectData(String topic, byte[] value) {
        throw new DataException("this converter is only for sources");
    }
}
