package io.kagami.sim.lifecycle;

import io.kagami.sim.client.StreamsMember;
import io.kagami.sim.cut.PipelineMix;
import io.kagami.sim.cut.Pipelines;
import io.kagami.sim.fault.Corruption;
import io.kagami.sim.fault.Fault;
import io.kagami.sim.runtime.Threshold;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The cluster, the commands, the faults and the thresholds that a seed has chosen.
 *
 * @param commands each as often as its weight
 * @param faults of Kagami's nodes
 * @param sourceFaults each kind is drawn equally often
 * @param metadataFlushMs the time of a flush of the Raft log, for which each proposal stays undecided
 * @param strayMs how long producers go on writing to the source after a failover
 * @param sharesIdRange whether the source's producer IDs lie in the range from which Kagami allocates
 * @param throttled whether the mirror begins with a throttle that keeps it behind
 * @param evictsFiles whether the files of segments are closed between the steps
 * @param keepsCut whether the mirror begins with {@code failover.consistent=true}
 * @param pipelines null without them
 * @param copiesAcknowledgements whether the mirror has {@code groups.share.acknowledgements=true}
 * @param mistakes whether the mirror has the topics of the {@link Mistakes} too
 */
record Mix(
        int nodes,
        int minIsr,
        List<Command> commands,
        Set<Fault> faults,
        List<SourceFaults.Kind> sourceFaults,
        int metadataFlushMs,
        int strayMs,
        boolean sharesIdRange,
        boolean throttled,
        Set<Threshold> lowered,
        boolean evictsFiles,
        int segmentMs,
        boolean keepsCut,
        PipelineMix pipelines,
        boolean copiesAcknowledgements,
        boolean mistakes,
        Set<Option> options) {
    enum Option {
        /** One node has the previous metadata version until it restarts. */
        OLD_NODE,
        /** The group uses the streams protocol. */
        STREAMS,
        /** A truncation delays a follower. */
        LATE_FOLLOWERS,
        /** A transaction on a pushed topic stays open until a handover is under way. */
        LONG_TRANSACTIONS
    }

    /** What a brief seed does before its failover. Some of these commands cost the cut. */
    private static final List<Command> BRIEF = List.of(
            Command.PAUSE,
            Command.RESUME,
            Command.RESUME,
            Command.RECOVER,
            Command.THROTTLE,
            Command.CHECK,
            Command.APPLY);

    private static final List<Command> BRIEF_AND_RARE = List.of(
            Command.FAILOVER, Command.CONSISTENT, Command.RECOPY, Command.FORWARD, Command.EXCLUDE, Command.KEEP_CUT);

    static Mix draw(long seed, RandomGenerator random) {
        int nodes = pick(random, List.of(1, 3));
        Set<Fault> faults = EnumSet.noneOf(Fault.class);
        if (random.nextInt(nodes == 1 ? 2 : 6) > 0) {
            faults.addAll(Fault.draw(random));
            faults.addAll(Corruption.faultsOf(seed));
        }
        List<Command> commands = new ArrayList<>();
        for (Command command : Command.values()) {
            commands.addAll(Collections.nCopies(pick(random, List.of(1, 1, 1, 6)), command));
        }
        boolean hasPipelines = random.nextInt(4) == 0;
        boolean mistakes = !hasPipelines && seed % 8 == 0;
        return new Mix(
                nodes,
                nodes == 1 ? 1 : pick(random, List.of(1, 2)),
                commands,
                faults,
                some(random, SourceFaults.Kind.values()).stream()
                        .filter(kind -> kind != SourceFaults.Kind.UNCLEAN_ELECTION || random.nextBoolean())
                        .toList(),
                pick(random, List.of(0, 50, 120, 120)),
                pick(random, List.of(0, 0, 2_000, 10_000)),
                random.nextInt(4) > 0,
                random.nextBoolean(),
                Set.copyOf(some(random, Threshold.common())),
                random.nextBoolean(),
                pick(random, List.of(3_000, 600_000)),
                hasPipelines || random.nextInt(3) == 0,
                hasPipelines ? PipelineMix.draw(random, 4, random.nextInt(4) > 0) : null,
                random.nextBoolean(),
                mistakes,
                // The previous version does not protect the last copy.
                drawOptions(random, !mistakes));
    }

    /**
     * For a seed that spends its time before and during a failover of the whole mirror.
     *
     * @param checked whether a check is to pass first. The seed then has the churn, and no command or fault whose harm lasts.
     */
    static Mix drawBrief(RandomGenerator random, boolean checked) {
        int nodes = pick(random, List.of(1, 1, 3));
        List<Command> commands = new ArrayList<>(BRIEF);
        if (!checked && random.nextInt(3) == 0) {
            commands.addAll(Collections.nCopies(3, pick(random, BRIEF_AND_RARE)));
        }
        return new Mix(
                nodes,
                nodes == 1 ? 1 : pick(random, List.of(1, 2)),
                commands,
                random.nextBoolean() ? Fault.draw(random) : Set.of(),
                some(random, SourceFaults.Kind.values()).stream()
                        .filter(kind -> !checked || kind != SourceFaults.Kind.UNCLEAN_ELECTION)
                        .toList(),
                pick(random, List.of(0, 0, 50)),
                0,
                random.nextBoolean(),
                false,
                Set.copyOf(some(random, Threshold.common())),
                random.nextBoolean(),
                pick(random, List.of(3_000, 600_000)),
                true,
                PipelineMix.draw(random, 1, checked || random.nextBoolean()),
                random.nextBoolean(),
                false,
                drawOptions(random, true));
    }

    /** For a seed that spends its time on the source's mistakes. */
    static Mix drawMistakes(long seed, RandomGenerator random) {
        int nodes = seed % 3 == 0 ? 3 : 1;
        Set<Fault> faults = EnumSet.noneOf(Fault.class);
        if (random.nextInt(3) > 0) {
            faults.addAll(Fault.draw(random));
            faults.addAll(nodes == 1 ? Set.of() : Corruption.faultsOf(seed));
        }
        return new Mix(
                nodes,
                nodes == 1 ? 1 : pick(random, List.of(1, 2)),
                List.of(),
                faults,
                some(random, SourceFaults.Kind.values()),
                0,
                0,
                false,
                false,
                Set.copyOf(some(random, Threshold.common())),
                random.nextBoolean(),
                600_000,
                random.nextInt(5) == 0,
                null,
                false,
                true,
                drawOptions(random, false));
    }

    private static Set<Option> drawOptions(RandomGenerator random, boolean mayBeOld) {
        return Set.copyOf(some(random, Option.values()).stream()
                .filter(option -> option != Option.OLD_NODE || (mayBeOld && random.nextBoolean()))
                .toList());
    }

    boolean has(Option option) {
        return options.contains(option);
    }

    static <T> T pick(RandomGenerator random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static <T> List<T> some(RandomGenerator random, T[] all) {
        return Stream.of(all).filter(each -> random.nextBoolean()).toList();
    }

    Map<String, String> serverSettings() {
        Map<String, String> settings = new TreeMap<>(Map.of(
                "min.insync.replicas",
                Integer.toString(minIsr),
                "replica.lag.time.max.ms",
                "4000",
                "offsets.topic.num.partitions",
                "1",
                "transaction.state.log.num.partitions",
                "1",
                "mirror.state.topic.num.partitions",
                "1"));
        settings.putAll(ShareQueue.SETTINGS);
        settings.putAll(StreamsMember.SETTINGS);
        if (faults.contains(Fault.CORRUPTION) || faults.contains(Fault.SCRUB)) {
            settings.putAll(Corruption.SETTINGS);
        }
        if (pipelines != null || mistakes) {
            settings.putAll(Pipelines.SETTINGS);
        }
        return settings;
    }
}
