import java.util.*;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.conf.ClientConfiguration;

/** Answers each line of its input with one line. */
public class Client {
    static final BookKeeper.DigestType DIGEST = BookKeeper.DigestType.CRC32C;
    static final byte[] PASSWORD = {};

    public static void main(String[] args) throws Exception {
        var settings = new ClientConfiguration().setMetadataServiceUri(args[0]).setZkTimeout(30_000);
        try (var client = new BookKeeper(settings.setAddEntryTimeout(60).setReadEntryTimeout(60))) {
            for (var input = new Scanner(System.in); input.hasNextLine(); ) {
                var words = input.nextLine().split(" ");
                try {
                    System.out.println(switch (words[0]) {
                        case "write" -> write(client, words);
                        case "read" -> read(client, Long.parseLong(words[1]));
                        case "delete" -> {
                            client.deleteLedger(Long.parseLong(words[1]));
                            yield "ok";
                        }
                        default -> throw new IllegalArgumentException(words[0]);
                    });
                } catch (Exception error) {
                    System.out.println("error: " + error.toString().replace('\n', ' '));
                }
            }
        }
    }

    /** Returns the id of a new ledger, which has one entry for each word after the first. */
    static String write(BookKeeper client, String[] words) throws Exception {
        try (var ledger = client.createLedger(2, 2, 2, DIGEST, PASSWORD)) {
            for (int at = 1; at < words.length; at++) ledger.addEntry(words[at].getBytes());
            return Long.toString(ledger.getId());
        }
    }

    static String read(BookKeeper client, long id) throws Exception {
        try (var ledger = client.openLedger(id, DIGEST, PASSWORD)) {
            if (ledger.getLastAddConfirmed() < 0) return "";
            var entries = Collections.list(ledger.readEntries(0, ledger.getLastAddConfirmed()));
            return String.join(" ", entries.stream().map(entry -> new String(entry.getEntry())).toList());
        }
    }
}
