import org.apache.hadoop.conf.Configuration;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.data.IcebergGenerics;
import org.apache.iceberg.data.Record;
import org.apache.iceberg.hadoop.HadoopCatalog;
import org.apache.iceberg.io.CloseableIterable;

/** Rows WAREHOUSE TABLE prints the columns u and n of each row of a table in a catalog of Hadoop, if the table exists. */
public class Rows {
  public static void main(String[] args) throws Exception {
    try (HadoopCatalog catalog = new HadoopCatalog(new Configuration(), args[0])) {
      TableIdentifier name = TableIdentifier.parse(args[1]);
      if (!catalog.tableExists(name)) {
        return;
      }
      try (CloseableIterable<Record> rows = IcebergGenerics.read(catalog.loadTable(name)).build()) {
        for (Record row : rows) {
          System.out.println(row.getField("u") + " " + row.getField("n"));
        }
      }
    }
  }
}
