package io.kagami.protocol.move;

import io.kagami.protocol.JsonText;
import java.util.List;

/**
 * Where the topics and applications of a move are. The components are the keys of {@code --status --json}.
 *
 * @param followed whether a process with {@code --follow} keeps the copy running
 * @param bytesPerSecond that of {@code --rate}, or null
 * @param together the sets of unfinished topics whose writers must stop at once, because transactions or Kafka Streams join them
 * @param next the options of the command that can come next; none while there is nothing to do but wait
 */
public record MoveStatus(
        boolean followed,
        Long bytesPerSecond,
        List<Topic> topics,
        List<Group> groups,
        List<List<String>> together,
        List<String> next) {
    public enum Stage {
        COPYING,
        FINISHED,
        /** It has finished, and is copied back to the source. */
        TWO_WAY,
        ROLLED_BACK,
        ABANDONED;

        /** In either direction. */
        public boolean isCopied() {
            return this == COPYING || this == TWO_WAY;
        }
    }

    public enum Cluster {
        SOURCE,
        TARGET,
        BOTH
    }

    /**
     * @param lag the offsets that its copy lacks, or -1 if it has none or a partition does not respond
     * @param lagMs the target has all that the source had this long ago; -1 unless a process follows
     * @param writers those that the source shows, which may not be all
     */
    public record Topic(String topic, Stage stage, long lag, long lagMs, List<Writer> writers) {}

    /** @param name the transactional ID or the producer ID; null for the producers that have neither */
    public record Writer(String name, long lastWriteMs) {}

    /**
     * @param active whether it has members
     * @param writes the topics that must finish with it
     */
    public record Group(
            String group,
            Cluster cluster,
            boolean active,
            List<String> topics,
            @JsonText.IfSet List<String> writes) {}
}
