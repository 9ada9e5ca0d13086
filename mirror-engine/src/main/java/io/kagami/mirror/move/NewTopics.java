package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.Selection;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** The topics that applications have created on the new cluster. A rollback copies them whole, as a move does with any topic. */
record NewTopics(MoveContext move) {
    /**
     * Whether the rollback takes a topic that the move does not have. The new cluster also has the topics of others, so {@code all} takes none. One that the
     * old cluster has too may be another move's, and must be named.
     */
    Predicate<String> selected() {
        Selection selection = move.request().selection();
        List<String> words =
                selection.topics().stream().filter(word -> !word.equals("all")).toList();
        if (words.isEmpty()) {
            return name -> false;
        }
        Set<String> onTarget = move.target().userTopics().topics().keySet();
        return new Selection(words, selection.exclude())
                .filter()
                .and(name -> !onTarget.contains(name) || words.contains(name));
    }

    /** Begins an abandoned copy again once the operator has deleted it. Returns the refusals for the others. */
    List<Finding> restartAbandoned() {
        List<String> abandoned = move.stored().topicsIn(Stage.ABANDONED).stream()
                .filter(move::isInScope)
                .toList();
        if (abandoned.isEmpty()) {
            return List.of();
        }
        Set<String> left = move.target().existing(abandoned).topics().keySet();
        if (left.isEmpty()) {
            move.setStage(abandoned, Stage.STARTING_OVER);
        }
        return left.stream()
                .map(
                        name -> Code.TARGET_TOPIC_USED.of(
                                name,
                                "the target has the incomplete copy of an abandoned rollback. Delete it there, or leave the topic out with --exclude"))
                .toList();
    }
}
