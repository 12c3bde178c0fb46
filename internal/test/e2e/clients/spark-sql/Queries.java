import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.FileReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;

/**
 * Queries SETTINGS starts Spark with the properties in a file. Then it answers each line of input, which is a query, with a line of
 * JSON: {"rows": [[...]]} or {"error": "..."}.
 */
public class Queries {
  public static void main(String[] args) throws Exception {
    SparkSession.Builder builder = SparkSession.builder()
        .master("local[2]")
        .config("spark.ui.enabled", "false")
        .config("spark.driver.bindAddress", "127.0.0.1")
        .config("spark.driver.host", "127.0.0.1")
        .config("spark.sql.shuffle.partitions", "1")
        .config("spark.sql.session.timeZone", "UTC")
        .config("spark.log.level", "WARN");
    Properties settings = new Properties();
    settings.load(new FileReader(args[0]));
    settings.forEach((key, value) -> builder.config((String) key, (String) value));
    SparkSession spark = builder.getOrCreate();

    ObjectMapper json = new ObjectMapper();
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String query; (query = in.readLine()) != null; ) {
      Map<String, Object> answer;
      try {
        List<List<Object>> rows = new ArrayList<>();
        for (Row row : spark.sql(query).collectAsList()) {
          List<Object> cells = new ArrayList<>();
          for (int i = 0; i < row.length(); i++) {
            cells.add(row.get(i));
          }
          rows.add(cells);
        }
        answer = Map.of("rows", rows);
      } catch (Exception e) {
        answer = Map.of("error", e.toString());
      }
      System.out.write(json.writeValueAsBytes(answer));
      System.out.println();
      System.out.flush();
    }
    spark.stop();
  }
}
