import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Arrays;
import org.apache.kafka.common.utils.Exit;

/**
 * Runs several of Apache Kafka's tools in one JVM. Each line of the standard input has a class and its arguments, separated by tabs. After
 * all that a tool prints comes a line with "exit" and its exit code.
 */
public class Tools {
    static int code;

    public static void main(String[] none) throws Exception {
        System.setErr(System.out);
        Exit.setExitProcedure((status, message) -> code = Math.max(code, status));
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = lines.readLine()) != null; ) {
            String[] words = line.split("\t");
            code = 0;
            Class.forName(words[0]).getMethod("main", String[].class).invoke(null, (Object) Arrays.copyOfRange(words, 1, words.length));
            System.out.println("\nexit " + code);
        }
    }
}
