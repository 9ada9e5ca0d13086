package io.kagami.cli.move;

import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.Notice;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A refusal, a failure or a warning, in the words of a move.
 *
 * @param code that of a {@link Code}, a {@link StatusCode} or a Kafka error
 * @param topic null if it concerns the whole move
 */
record Finding(String code, String topic, String text, Fix fix) {
    /** What the command finds itself. The names are published. */
    enum Code {
        SAME_CLUSTER,
        OTHER_CLUSTER,
        NO_TOPIC,
        SOURCE_DENIES,
        TARGET_DENIES,
        TARGET_UNSUPPORTED,
        TARGET_TOPIC_USED,
        GROUPS_MAY_BE_HIDDEN,
        FEWER_REPLICAS,
        RETENTION_MAY_WIN,
        ACLS_MISSING,
        USERS_MISSING,
        APPLICATION_SPLIT,
        STILL_MOVING,
        ABANDONED,
        SOURCE_IN_USE,
        SOURCE_CHANGED,

        OFFSETS_DIFFER,
        NO_PROGRESS,
        ERROR;

        Finding of(String topic, String text) {
            return of(topic, text, Fix.NONE);
        }

        Finding of(String topic, String text, Fix fix) {
            return new Finding(name(), topic, text, fix);
        }
    }

    /** The command that is printed after the text. */
    enum Fix {
        NONE,
        START_OVER,
        /** The target may have the only copy of some records, which no command deletes. */
        SAVE_AND_START_OVER,
        ABANDON,
        FORCE
    }

    /** The errors of a response. */
    static List<Finding> failures(MirrorResponse response, Collection<String> topics) {
        List<Finding> found = new ArrayList<>();
        for (TopicResult result : response.topics()) {
            List<Notice> causes = Objects.requireNonNullElse(result.causes(), List.of());
            if (result.errorCode() != 0 && causes.isEmpty()) {
                found.add(of(result.topic(), result.errorCode(), result.errorMessage()));
            } else if (result.errorCode() != 0) {
                // The causes of a refused push are followed by its plan.
                List<Notice> reasons =
                        causes.stream().filter(cause -> !Wording.isPlan(cause)).toList();
                (reasons.isEmpty() ? causes : reasons).forEach(cause -> found.add(Wording.of(result.topic(), cause)));
            }
        }
        if (found.isEmpty() && response.errorCode() != 0) {
            topics.forEach(topic -> found.add(of(topic, response.errorCode(), response.errorMessage())));
        }
        return found;
    }

    /** What the operator should know of the topics that have succeeded. */
    static List<Finding> warnings(MirrorResponse response) {
        List<Finding> found = new ArrayList<>();
        for (TopicResult result : response.topics()) {
            if (result.errorCode() == 0 && result.causes() != null) {
                result.causes().stream()
                        .filter(Wording::isWarning)
                        .forEach(cause -> found.add(Wording.of(result.topic(), cause)));
            }
        }
        Objects.requireNonNullElse(response.notices(), List.<Notice>of()).stream()
                .filter(Wording::isWarning)
                .forEach(notice -> found.add(Wording.of(null, notice)));
        return found;
    }

    /** The differences that the handover has found to remain. */
    static Stream<Finding> remaining(Receipt receipt) {
        return IntStream.range(0, receipt.differenceCodes().size())
                .filter(i -> Wording.remains(receipt.differenceCodes().get(i).code()))
                .mapToObj(i -> new Finding(
                        receipt.differenceCodes().get(i).code(),
                        receipt.topic(),
                        receipt.differences().get(i),
                        Fix.NONE));
    }

    private static Finding of(String topic, short errorCode, String message) {
        return new Finding(
                Wire.errorName(errorCode), topic, Wording.plain(Wire.sentence(errorCode, message)), Fix.NONE);
    }

    boolean is(Enum<?> other) {
        return code.equals(other.name());
    }
}
