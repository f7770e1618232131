import java.io.BufferedReader;
import java.io.File;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import org.apache.zookeeper.data.Stat;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;

/**
 * Loads each data directory that standard input names, with the call that a server makes at its start. Prints one line for each: the
 * last zxid, and then the name, value and owner of each child of /w.
 */
public class LoadTree {
    public static void main(String[] arguments) throws Exception {
        PrintStream output = System.out;
        // ZooKeeper logs there.
        System.setOut(new PrintStream(OutputStream.nullOutputStream()));
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String path = input.readLine(); path != null; path = input.readLine()) {
            ZKDatabase database = new ZKDatabase(new FileTxnSnapLog(new File(path), new File(path)));
            StringBuilder line = new StringBuilder().append(database.loadDataBase());
            if (database.getNode("/w") != null) {
                for (String name : database.getChildren("/w", new Stat(), null)) {
                    Stat stat = new Stat();
                    String value = new String(database.getData("/w/" + name, stat, null));
                    line.append(' ').append(name).append(' ').append(value).append(' ').append(stat.getEphemeralOwner());
                }
            }
            database.close();
            output.println(line);
        }
        System.exit(0);
    }
}
