package io.kagami.sim.lifecycle;

import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Remedy;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A step that a notice tells the operator to take. {@link AdviceTest} compares these with the catalogue. */
enum Advice {
    RECOVER(Command.RECOVER, null),
    FOLLOW_SOURCE(Command.RECOVER, "truncate-local"),
    ACCEPT_CONFIG(Command.RECOVER, "accept-config"),
    RECOPY(Command.RECOPY, null),
    FAILOVER(Command.FAILOVER, null),
    FORCED_FAILOVER(Command.FAILOVER, "force"),
    PAUSE(Command.PAUSE, null),
    RESUME(Command.RESUME, null),
    RESTORE(Command.RESTORE, null),
    /** Forces a refused failover, and otherwise repeats the restore. */
    AWAIT_RESTORE(Command.RESTORE, null),
    RECREATE(Command.RECREATE, null),
    PUSH_OFF(Command.PUSH_OFF, null),
    FORCED_PUSH_OFF(Command.PUSH_OFF, "force"),
    FORWARD_OFF(Command.FORWARD_OFF, null),
    ADD_TRUNCATE_LOCAL(null, "truncate-local"),
    ADD_FROM_SCRATCH(null, "from-scratch"),
    ADD_ACCEPT_CONFIG(null, "accept-config"),
    ADD_FORCE(null, "force"),
    /** Deletes Kagami's topic, and starts it again. */
    DELETE_TOPIC(null, null),
    /** Lists what the topic keeps, and accepts that. */
    ACCEPT(null, null),
    UNDO(null, null),
    END_HOLD(null, null),
    /** Saves the source's tail, and appends its files. */
    SALVAGE(null, null);

    /** Null unless the step is a command of its own. */
    final Command command;

    /** Without a command, it is added to the refused one. */
    final String option;

    Advice(Command command, String option) {
        this.command = command;
        this.option = option;
    }

    /** The step that gets a failed or refused topic going. Empty if the notice only asks for patience, or names nothing that the operator can do. */
    static Optional<Advice> unblocking(Notice notice) {
        return notice.remedy().map(remedy -> switch (remedy) {
            case RECOVER, RECOVER_OR_STOP, COMPARE_AGAIN, ACCEPT_EPOCH, PUSH_AGAIN -> RECOVER;
            case FOLLOW_SOURCE, REWIND_LOG, DELETE_KEPT_RECORDS -> FOLLOW_SOURCE;
            case TRUNCATE_LOCAL -> ADD_TRUNCATE_LOCAL;
            case FROM_SCRATCH -> ADD_FROM_SCRATCH;
            case FORCE, SPEND_CUT -> ADD_FORCE;
            case STOP_TOPIC, REPLACE_TOPIC -> FAILOVER;
            case TAKE_BACK -> FORCED_FAILOVER;
            case RESUME, RESUME_OR_STOP -> RESUME;
            case RECREATE_TARGET, RESTORE_PUSH_LEADER -> RECREATE;
            case END_PUSH -> PUSH_OFF;
            case END_FORWARDING -> FORWARD_OFF;
            case AWAIT_RESTORE -> AWAIT_RESTORE;
            case DELETE_TOPIC -> DELETE_TOPIC;
            default -> null;
        });
    }

    /** Every step that the notice offers, whatever condition it attaches. */
    static List<Advice> offered(Notice notice) {
        return Stream.of(
                        unblocking(notice).stream(),
                        notice.remedy().stream().flatMap(remedy -> alternatives(remedy).stream()),
                        inCause(StatusCode.valueOf(notice.code())).stream())
                .flatMap(steps -> steps)
                .toList();
    }

    private static List<Advice> alternatives(Remedy remedy) {
        return switch (remedy) {
            case FOLLOW_SOURCE, RECOVER_OR_STOP, RESUME_OR_STOP, REPAIR_OR_STOP -> List.of(FAILOVER);
            case RECOPY, RECOPY_TOPIC, RECOPY_OR_ACKNOWLEDGE -> List.of(RECOPY);
            case RESTORE_INSTEAD, NAME_TO_RESTORE, TAKE_BACK -> List.of(RESTORE);
            case RESTORE_OR_EXCLUDE -> List.of(SALVAGE, RESTORE);
            case SALVAGE_TAIL, MOVE_PRODUCERS, SALVAGE_SCHEMAS_FIRST -> List.of(SALVAGE);
            case STOP_TOPIC, DELETE_KEPT_RECORDS, DECIDE_ON_PREDECESSOR -> List.of(UNDO, ACCEPT);
            case ACCEPT_GAP -> List.of(UNDO);
            case PRODUCE_KEYS_AGAIN -> List.of(ACCEPT);
            case REPLACE_TOPIC -> List.of(UNDO, ACCEPT, DELETE_TOPIC);
            case STOP_CONSUMERS -> List.of(ADD_FORCE);
            case REPAIR_CLEANER -> List.of(PUSH_OFF, RECREATE);
            case CANCEL_HANDOVER -> List.of(PAUSE, FORCED_PUSH_OFF);
            case AWAIT_HANDOVER -> List.of(FORCED_PUSH_OFF);
            default -> List.of();
        };
    }

    /** These causes advise a step themselves. */
    private static List<Advice> inCause(StatusCode code) {
        return switch (code) {
            case CONFIG_HELD, CONFIG_WOULD_BE_HELD -> List.of(UNDO, ACCEPT, ACCEPT_CONFIG);
            case PUSH_EXCEEDS_RETENTION, HANDOVER_SHORTENS_RETENTION -> List.of(ADD_ACCEPT_CONFIG);
            case HELD_AFTER_STOP -> List.of(ACCEPT, END_HOLD);
            default -> List.of();
        };
    }

    /**
     * Empty if the step is no mirror command.
     *
     * @param answered the order whose response has the notice; a recover if the notice is from a status
     */
    Optional<Order> order(Order answered, String topic) {
        boolean forcesFailover = (this == AWAIT_RESTORE && answered.command() == Command.FAILOVER)
                || (this == ADD_FORCE && answered.command() == Command.RECOVER);
        if (forcesFailover) {
            return FORCED_FAILOVER.order(answered, topic);
        }
        if (command != null) {
            return Optional.of(option == null ? Order.of(command, topic) : Order.of(command, topic, option));
        }
        return Optional.ofNullable(option).map(answered.on(topic)::with);
    }
}
