import java.util.HexFormat;
import java.util.Properties;
import java.util.TreeSet;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;

/** Prints one line for each file: what the server has read from it, as KEY=VALUE in hexadecimal UTF-8. */
public class PrintProperties extends QuorumPeerConfig {
    @Override
    public void parseProperties(Properties read) throws java.io.IOException {
        HexFormat hex = HexFormat.of();
        TreeSet<String> pairs = new TreeSet<>();
        for (String key : read.stringPropertyNames()) {
            pairs.add(hex.formatHex(key.getBytes("UTF-8")) + "=" + hex.formatHex(read.getProperty(key).getBytes("UTF-8")));
        }
        System.out.println("read " + String.join(" ", pairs));
    }

    public static void main(String[] files) throws ConfigException {
        for (String file : files) {
            new PrintProperties().parse(file);
        }
    }
}
