package io.kagami.cli.users;

import static io.kagami.cli.users.InputFile.at;
import static io.kagami.cli.users.InputFile.textAt;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.kagami.protocol.Printable;
import io.kagami.protocol.security.ScramCredentials;
import io.kagami.protocol.security.SourceUsers;
import io.kagami.protocol.security.SourceUsers.Extent;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Reads the secrets of Strimzi's KafkaUsers, and hashes their passwords. */
final class StrimziUsers {
    /** The only one that Strimzi offers. */
    private static final String MECHANISM = "SCRAM-SHA-512";

    private static final String USER_KIND = "KafkaUser";
    private static final String REMEDY =
            " Export it with `kubectl get secrets -l strimzi.io/kind=KafkaUser,strimzi.io/cluster=NAME -o json`.";
    private static final int NAMES_SHOWN = 10;
    /** Leaves 130 bits of a SHA-256, so that a salt looks like one from Kafka's tools. */
    private static final int SALT_SHIFT = 126;

    private final InputFile file;
    private final Map<String, Object> secrets = new TreeMap<>();
    private final Set<String> clusters = new TreeSet<>();
    private final Set<String> tlsUsers = new TreeSet<>();
    private final Set<String> others = new TreeSet<>();
    private long version = -1;

    private StrimziUsers(InputFile file) {
        this.file = file;
    }

    static SourceUsers read(InputFile file, Consumer<String> notes) {
        boolean json =
                Pattern.compile("\\s*(\\[|\\{\\s*\")").matcher(file.text()).lookingAt();
        List<Object> documents = json ? List.of(file.json(file.text(), "")) : YamlTrees.read(file);
        boolean whole = documents.size() == 1 && isWholeList(documents.get(0), json);
        if (!json && !whole) {
            file.requireLastLineBreak();
        }
        StrimziUsers reader = new StrimziUsers(file);
        documents.forEach(reader::readDocument);
        return reader.result(whole ? Extent.SELECTED : Extent.UNKNOWN, notes);
    }

    /** YAML has no end mark, but kubectl writes further keys after the items. */
    private static boolean isWholeList(Object document, boolean json) {
        return document instanceof Map<?, ?> map
                ? map.containsKey("items") && (json || List.copyOf(map.keySet()).indexOf("items") < map.size() - 1)
                : json;
    }

    private void readDocument(Object document) {
        String kind = textAt(document, "kind");
        if ((kind.endsWith("List") ? at(document, "items") : document) instanceof List<?> items) {
            items.forEach(item -> readObject(item, kind.equals("SecretList") ? "Secret" : textAt(item, "kind")));
        } else {
            readObject(document, kind);
        }
    }

    private void readObject(Object object, String kind) {
        String name = textAt(object, "metadata", "name");
        if (kind.isEmpty() || name.isEmpty()) {
            throw file.refused("is truncated, or has something other than Kubernetes objects." + REMEDY);
        }
        Optional<String> owner = ownerOf(object);
        // Other secrets can have a password too, which must not become a login.
        if (kind.equals(USER_KIND)
                || (owner.isEmpty() && !label(object, "strimzi.io/kind").equals(USER_KIND))) {
            others.add(name);
            return;
        }
        if (!kind.equals("Secret")) {
            throw file.refused("has the kind " + Printable.of(kind) + " instead of Secret for " + Printable.of(name)
                    + "." + REMEDY);
        }
        // The secret's name may have a prefix, and the label is shortened to 63 characters.
        String instance = label(object, "app.kubernetes.io/instance");
        String user = ScramCredentials.userIn(data(object, "sasl.jaas.config"))
                .or(() -> owner)
                .orElse(!instance.isEmpty() && name.endsWith(instance) ? instance : name);
        String cluster = label(object, "strimzi.io/cluster");
        String namespace = textAt(object, "metadata", "namespace");
        clusters.add(cluster.isEmpty() || namespace.isEmpty() ? cluster : namespace + "/" + cluster);
        if (clusters.size() > 1) {
            throw file.refused("has the users of several clusters: " + names(clusters) + "." + REMEDY);
        }
        String resourceVersion = textAt(object, "metadata", "resourceVersion");
        if (resourceVersion.matches("\\d{1,18}")) {
            version = Math.max(version, Long.parseLong(resourceVersion));
        }
        addUser(user, object);
    }

    private void addUser(String user, Object secret) {
        String password = data(secret, "password");
        if (!password.isEmpty()) {
            Object earlier = secrets.putIfAbsent(user, secret);
            if (earlier != null && !data(earlier, "password").equals(password)) {
                throw file.refused(
                        "has two passwords for the user " + Printable.of(user) + ". Remove the outdated secret.");
            }
        } else if (at(secret, "data", "user.crt") != null || at(secret, "stringData", "user.crt") != null) {
            tlsUsers.add(user);
        } else {
            throw file.refused(
                    "has neither a password nor a certificate for the user " + Printable.of(user) + "." + REMEDY);
        }
    }

    private static Optional<String> ownerOf(Object object) {
        return at(object, "metadata", "ownerReferences") instanceof List<?> owners
                ? owners.stream()
                        .filter(owner -> textAt(owner, "kind").equals(USER_KIND))
                        .map(owner -> textAt(owner, "name"))
                        .findFirst()
                : Optional.empty();
    }

    private static String label(Object object, String key) {
        return textAt(object, "metadata", "labels", key);
    }

    private String data(Object secret, String key) {
        if (at(secret, "stringData", key) != null) {
            return textAt(secret, "stringData", key);
        }
        try {
            byte[] bytes =
                    Base64.getDecoder().decode(textAt(secret, "data", key).replaceAll("\\s", ""));
            return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        } catch (IllegalArgumentException | CharacterCodingException quotesTheText) {
            throw file.refused("has a " + key + " that is not Base64 of UTF-8 text, in the secret "
                    + Printable.of(textAt(secret, "metadata", "name")) + "." + REMEDY);
        }
    }

    private SourceUsers result(Extent extent, Consumer<String> notes) {
        if (!tlsUsers.isEmpty()) {
            notes.accept("TLS users need no import, only the clients CA in Kagami's trust store: " + names(tlsUsers));
        }
        if (!others.isEmpty()) {
            notes.accept(
                    "Ignored, because they are not secrets with the label strimzi.io/kind=KafkaUser: " + names(others));
        }
        String source = String.join("", clusters);
        List<SourceUsers.User> users = List.copyOf(secrets.keySet()).parallelStream()
                .map(user -> hash(source, user))
                .toList();
        return new SourceUsers(source, file.modifiedMs(), version, extent, users);
    }

    /** The salt is derived, so that a repeated import changes nothing. The secret's random UID makes it unpredictable. */
    private SourceUsers.User hash(String source, String user) {
        Object secret = secrets.get(user);
        String digest = Printable.digest(source + " " + textAt(secret, "metadata", "uid") + " " + user);
        byte[] salt = new BigInteger(digest, 16)
                .shiftRight(SALT_SHIFT)
                .toString(Character.MAX_RADIX)
                .getBytes(UTF_8);
        int iterations = ScramCredentials.ITERATIONS_MIN;
        byte[] salted = ScramCredentials.saltedPassword(MECHANISM, data(secret, "password"), salt, iterations);
        return new SourceUsers.User(
                user, Map.of(MECHANISM, ScramCredentials.fromSaltedPassword(MECHANISM, salt, salted, iterations)));
    }

    private static String names(Set<String> names) {
        return Printable.list(names, Printable::of, NAMES_SHOWN);
    }
}
