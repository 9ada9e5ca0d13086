package io.kagami.cli.users;

import static io.kagami.cli.users.InputFile.at;
import static io.kagami.cli.users.InputFile.textAt;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.security.ScramCredentials;
import io.kagami.protocol.security.SourceUsers;
import io.kagami.protocol.security.SourceUsers.Extent;
import java.net.URLDecoder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the output of zookeeper-shell.sh, in which a user's path precedes its data, or of {@code kafka-configs.sh --zookeeper --describe}.
 * Other lines are the tools' noise, unless they have a credential. A listing of the users proves that none is missing.
 */
final class ZooKeeperUsers {
    private static final Pattern PATH = Pattern.compile("(?:^|\\s)/config/users/([^\\s:{]+):?\\s*(\\{.*)?$");
    private static final Pattern LISTING = Pattern.compile("\\[([\\w%.<>*, -]*)](cZxid = .*)?");
    private static final Pattern ZXID = Pattern.compile("([mp])Zxid = 0x(\\p{XDigit}{1,15})");
    private static final Pattern DESCRIPTION =
            Pattern.compile("(?:SCRAM credential c|C)onfigs for user-principal '(.*)' are(.*)");
    private static final Pattern CREDENTIAL = Pattern.compile("(SCRAM-SHA-\\d+)=(" + ScramCredentials.TEXT + ")?");

    private final InputFile file;
    private final Map<String, Map<String, String>> users = new HashMap<>();
    private int lineNumber;
    /** The znode below /config/users whose data comes next, or null. */
    private String znode;
    /** Null until a listing is read. */
    private List<String> listed;

    private boolean listingHasZxid;
    private long zxid = -1;
    private String clusterId = "";

    private ZooKeeperUsers(InputFile file) {
        this.file = file;
    }

    static SourceUsers read(InputFile file) {
        ZooKeeperUsers reader = new ZooKeeperUsers(file);
        file.text().lines().map(String::strip).forEach(reader::readLine);
        return reader.result();
    }

    private void readLine(String line) {
        lineNumber++;
        Matcher description = DESCRIPTION.matcher(line);
        Matcher path = PATH.matcher(line);
        Matcher listing = LISTING.matcher(line);
        Matcher stat = ZXID.matcher(line);
        if (description.matches()) {
            readDescription(description.group(1), description.group(2));
        } else if (line.startsWith("{") || line.equals("null")) {
            readData(line);
        } else if (path.find()) {
            // The children of a user have the quotas of its clients.
            if (!path.group(1).contains("/")) {
                if (!path.group(1).equals(znode)) {
                    requireData();
                }
                znode = path.group(1);
            }
            if (path.group(2) != null) {
                readData(path.group(2));
            }
        } else if (listing.matches()) {
            listed = Stream.of(listing.group(1).split(", "))
                    .filter(name -> !name.isEmpty())
                    .map(this::decode)
                    .toList();
        } else if (stat.matches()) {
            zxid = Math.max(zxid, Long.parseLong(stat.group(2), 16));
            listingHasZxid |= listed != null && stat.group(1).equals("p");
        } else if (line.contains("stored_key")) {
            throw unnamed();
        }
    }

    private void readDescription(String user, String configs) {
        Map<String, String> credentials = new TreeMap<>();
        CREDENTIAL.matcher(configs).results().forEach(match -> credentials.put(match.group(1), match.group(2)));
        if (credentials.containsValue(null)) {
            throw file.refused("lacks the keys of a credential in line " + lineNumber
                    + ". It is truncated, or kafka-configs.sh has run without --zookeeper.");
        }
        add(user, credentials);
    }

    private void readData(String json) {
        Object data = file.json(json, " in line " + lineNumber);
        if (!textAt(data, "id").isEmpty()) {
            if (!clusterId.isEmpty()) {
                throw file.refused("has more than one export. Overwrite the file instead of appending to it.");
            }
            clusterId = textAt(data, "id");
        } else if (znode != null && (data == null || at(data, "config") instanceof Map)) {
            add(
                    decode(znode),
                    at(data, "config") instanceof Map<?, ?> configs ? InputFile.credentialsIn(configs) : Map.of());
            znode = null;
        } else if (json.contains("stored_key")) {
            throw unnamed();
        }
    }

    private void add(String user, Map<String, String> credentials) {
        Map<String, String> earlier = users.put(user, credentials);
        if (earlier != null && !earlier.equals(credentials)) {
            throw file.refused(
                    "has the user " + Printable.of(user) + " twice, with different credentials. Export it again.");
        }
    }

    private String decode(String name) {
        try {
            return URLDecoder.decode(name, UTF_8);
        } catch (IllegalArgumentException e) {
            throw file.refused("has a name that is not URL-encoded near line " + lineNumber + ". Export it again.");
        }
    }

    private SourceUsers result() {
        requireData();
        if (listed == null && users.isEmpty()) {
            throw file.refused(
                    "has no users from ZooKeeper. Look for an error in it, and use the command in docs/mirror/logins.md.");
        }
        if (listed == null) {
            if (zxid >= 0 && clusterId.isEmpty()) {
                throw file.refused(
                        "lacks the final listing of /config/users, so it is truncated. Export it with the command in docs/mirror/logins.md.");
            }
            file.requireLastLineBreak();
        } else {
            for (String user : listed) {
                if (!users.containsKey(user)) {
                    throw missing(user);
                }
            }
        }
        Extent extent = listed == null ? Extent.UNKNOWN : listingHasZxid ? Extent.ALL : Extent.SELECTED;
        return new SourceUsers(clusterId, file.modifiedMs(), zxid, extent, SourceUsers.listOf(users));
    }

    private void requireData() {
        if (znode != null) {
            throw missing(decode(znode));
        }
    }

    private Refused missing(String user) {
        return file.refused(
                "lacks the data of the user " + Printable.of(user)
                        + ". It is truncated, the users changed during the export, or ZooKeeper denied the read. Export it again, with the brokers' ZooKeeper login.");
    }

    private Refused unnamed() {
        return file.refused("has a credential without its path /config/users/NAME in line " + lineNumber
                + ". Export it with the command in docs/mirror/logins.md.");
    }
}
