package io.kagami.sim.mirror.swarm;

import java.util.function.Consumer;

/** What the source, the operator and the destination's clients do. */
enum Event {
    PRODUCE(run -> run.source.onLog(run.source::produce)),
    BACKLOG(run -> run.source.onLog(run.source::backlog)),
    ELECTION(run -> run.source.onLog(run.source::elect)),
    UNCLEAN_ELECTION(run -> run.source.onLog(run.source::electUncleanly)),
    ZOMBIE_LEADER(run -> run.source.onLog(run.source::raiseZombie)),
    LEADER_CRASH(run -> run.source.onLog(run.source::crashLeader)),
    TRIM(run -> run.source.onLog(run.source::trim)),
    CLEAN(run -> run.source.onLog(run.source::clean)),
    BROKER_DOWN(run -> run.source.toggleBroker()),
    OUTAGE(run -> run.source.outage()),
    DISCONNECT(run -> run.source.disconnect()),
    NEW_TOPIC(run -> run.source.createOrGrow()),
    DELETE_TOPIC(run -> run.source.delete(false)),
    RECREATE_TOPIC(run -> run.source.delete(true)),
    IMPOSTOR(run -> run.source.toggleImpostor()),
    QUOTA(run -> run.source.toggleQuota()),
    REFUSAL(run -> run.source.toggleRefusal()),
    COMMIT(run -> run.source.commit()),
    MOVE_GROUP(run -> run.source.moveGroup()),
    DELETE_GROUP(run -> run.source.deleteGroup()),
    PAUSE(run -> run.commands.pauseOrResume(true)),
    RESUME(run -> run.commands.pauseOrResume(false)),
    STOP(run -> run.commands.stop()),
    START(run -> run.commands.start()),
    RECOVER(run -> run.commands.recover()),
    ALTER_MIRROR(run -> run.commands.alterMirror()),
    ALLOW_TRUNCATION(run -> run.commands.toggleTruncation()),
    DELETE_COPY(run -> run.commands.deleteCopy()),
    LOCAL_WRITE(run -> run.commands.write()),
    LOCAL_COMMIT(run -> run.commands.commit());

    @SuppressWarnings("ImmutableEnumChecker") // captures nothing
    final Consumer<MirrorSwarm> action;

    Event(Consumer<MirrorSwarm> action) {
        this.action = action;
    }
}
