package io.kagami.protocol.move;

import io.kagami.protocol.status.StatusCode;
import java.util.stream.Stream;

/**
 * A refusal, a failure or a warning, in the words of a move.
 *
 * @param code that of a {@link Code}, a {@link StatusCode} or a Kafka error
 * @param topic null if it concerns the whole move
 * @param group null unless the remedy needs its name
 */
public record Finding(String code, String topic, String group, String text, Fix fix) {
    public Finding(String code, String topic, String text, Fix fix) {
        this(code, topic, null, text, fix);
    }

    /** What the move finds itself. The names are published. */
    public enum Code {
        SAME_CLUSTER,
        OTHER_CLUSTER,
        NO_TOPIC,
        NO_GROUP,
        SOURCE_DENIES,
        TARGET_DENIES,
        TARGET_UNSUPPORTED,
        TARGET_TOPIC_USED,
        GROUPS_MAY_BE_HIDDEN,
        FEWER_REPLICAS,
        RETENTION_MAY_WIN,
        START_POSITION,
        ACLS_MISSING,
        USERS_MISSING,
        APPLICATION_SPLIT,
        STILL_MOVING,
        ABANDONED,
        SOURCE_IN_USE,
        SOURCE_CHANGED,
        OFFSETS_DIFFER,
        GROUP_ON_BOTH,
        NO_PROGRESS,
        ERROR;

        public Finding of(String topic, String text) {
            return of(topic, text, Fix.NONE);
        }

        public Finding of(String topic, String text, Fix fix) {
            return new Finding(name(), topic, text, fix);
        }
    }

    /** The command that is printed after the text. */
    public enum Fix {
        NONE,
        START_OVER,
        /** The target may have the only copy of some records, which no command deletes. */
        SAVE_AND_START_OVER,
        ABANDON,
        FORCE,
        /** Moves the finding's group again. */
        FINISH_GROUP,
        /** The same to the old cluster. */
        ROLL_BACK_GROUP,
        END_COPY_BACK
    }

    public boolean is(Enum<?> other) {
        return code.equals(other.name());
    }

    /** Whether it says how the target's topic differs from the source's although the move succeeds. The plan and the receipt name these. */
    public boolean remains() {
        return Stream.<Enum<?>>of(
                        Code.START_POSITION,
                        StatusCode.PUSH_HAS_MARKERS,
                        StatusCode.PUSH_TIMESTAMP_TYPE,
                        StatusCode.PUSH_CONFIG_DIFF)
                .anyMatch(this::is);
    }
}
