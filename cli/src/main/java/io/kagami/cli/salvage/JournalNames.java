package io.kagami.cli.salvage;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.UUID;

/**
 * The names of a target's journals. They are hidden, so that DIRECTORY/* still names only salvage files.
 *
 * @param topic identifies the cluster and the topic
 * @param partition the topic's name and the partition's number
 * @param scope empty, or the directory of the salvage files for a journal in the user's home
 */
record JournalNames(String topic, String partition, String scope) {
    static final String PREFIX = ".produced-";

    JournalNames(String topic, String partition) {
        this(topic, partition, "");
    }

    JournalNames atHomeFor(Path directory) {
        return new JournalNames(topic, partition, directory.normalize() + "/");
    }

    String current() {
        return namesakePrefix() + idOf(topic);
    }

    String ofFormat9() {
        return PREFIX + idOf(scope + topic + "/" + partition);
    }

    boolean isOwn(String name) {
        return name.equals(current()) || name.equals(ofFormat9());
    }

    boolean isNamesake(String name) {
        return name.startsWith(namesakePrefix()) && !isOwn(name);
    }

    private String namesakePrefix() {
        return PREFIX + idOf(scope + partition) + ".";
    }

    private static UUID idOf(String key) {
        return UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8));
    }
}
