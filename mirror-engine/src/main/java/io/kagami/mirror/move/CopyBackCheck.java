package io.kagami.mirror.move;

import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.Finding.Fix;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/**
 * A finished topic grows on the source while it is copied back, so its end offsets do not show a forgotten producer. This asks that copy whether it has
 * written all of it.
 */
final class CopyBackCheck {
    /** The receipts of the command's other topics wait as long. */
    private static final long WAIT_MS = 30_000;

    /** The source's end offsets at a topic's first check. Under load, the copy would never have confirmed the latest ones. */
    private record Question(Map<TopicPartition, Long> ends, long atMs) {}

    private final MoveContext move;
    private final SourceReader source;
    private final Map<String, Question> questions = new HashMap<>();

    CopyBackCheck(MoveContext move, SourceReader source) {
        this.move = move;
        this.source = source;
    }

    /** Empty while the copy has yet to answer. */
    Optional<List<Finding>> failures(List<String> finished) {
        List<String> names =
                finished.stream().filter(move.stored()::isCopiedBack).toList();
        if (names.isEmpty()) {
            return Optional.of(List.of());
        }
        Map<TopicPartition, Long> onTarget =
                new Offsets(move.target().wire()).ends(move.target().existing(names));
        CommonOffsets common = new CommonOffsets(move);
        List<Finding> failures = new ArrayList<>();
        for (String name : names) {
            Question question = questions.computeIfAbsent(
                    name, any -> new Question(source.watch().ends(List.of(name)), Pauses.nowMs()));
            // The node would first wait a minute for the target to catch up.
            boolean longer = question.ends().entrySet().stream()
                    .anyMatch(end -> end.getValue() > onTarget.getOrDefault(end.getKey(), Long.MAX_VALUE));
            Optional<Map<TopicPartition, Long>> confirmed = longer ? Optional.empty() : common.limit(question.ends());
            if (longer
                    || confirmed.filter(ends -> !ends.equals(question.ends())).isPresent()) {
                failures.add(Code.SOURCE_CHANGED.of(
                        name,
                        "the source has records that are not known to be from the copy back, so the target may lack them."
                                + " Stop its producers on the source",
                        Fix.END_COPY_BACK));
            } else if (confirmed.isEmpty()) {
                if (Pauses.nowMs() - question.atMs()
                        < Math.min(WAIT_MS, move.request().timeoutMs())) {
                    return Optional.empty();
                }
                failures.add(
                        Code.NO_PROGRESS.of(
                                name,
                                "the copy back has not confirmed that it has written all new records of the source. --follow shows what delays it"));
            }
        }
        return Optional.of(failures);
    }
}
