package io.kagami.mirror.move.core;

import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.MoveStatus;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.move.Users;
import java.util.List;
import java.util.Objects;

/**
 * How a command ends.
 *
 * @param topics those that the state applies to
 * @param status null unless the command has asked for it
 */
public record End(State state, List<String> topics, Users users, List<Finding> errors, MoveStatus status) {
    public End(State state, List<String> topics, Users users, List<Finding> errors) {
        this(state, topics, users, errors, null);
    }

    public static End of(State state, List<String> topics) {
        return new End(state, topics, Users.NONE, List.of());
    }

    public static End refused(List<String> topics, List<Finding> errors) {
        return new End(State.REFUSED, topics, Users.NONE, errors);
    }

    public static End failed(List<Finding> errors) {
        List<String> topics = errors.stream()
                .map(Finding::topic)
                .filter(Objects::nonNull)
                .distinct()
                .toList();
        return new End(State.FAILED, topics, Users.NONE, errors);
    }
}
