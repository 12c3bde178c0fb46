import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;

/** Script FILE runs the SQL statements of a file, and prints each row of their results. The job is never restarted. */
public class Script {
  public static void main(String[] args) throws Exception {
    TableEnvironment tables = TableEnvironment.create(EnvironmentSettings.inStreamingMode());
    tables.getConfig().set("parallelism.default", "1");
    for (String statement : Files.readString(Path.of(args[0])).split(";\n")) {
      tables.executeSql(statement).collect().forEachRemaining(System.out::println);
    }
  }
}
