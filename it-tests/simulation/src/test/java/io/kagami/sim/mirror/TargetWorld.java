package io.kagami.sim.mirror;

import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** A {@link MirrorWorld} whose source accepts writes, for the pushes and forwarded writes of one topic. */
public abstract class TargetWorld {
    public static final String TOPIC = "t0";
    public static final int PARTITIONS = 2;
    public static final long PATIENCE_MS = 180_000;
    private static final long POLL_MS_MAX = 3_000;

    public final World simulated;
    public final MirrorWorld mirror;
    public final Source source;
    public final Target target;
    public final Applications applications;

    protected TargetWorld(World simulated, int nodes) {
        this(simulated, nodes, Map.of());
    }

    protected TargetWorld(World simulated, int nodes, Map<String, String> settings) {
        Map<String, String> all = new TreeMap<>(Map.of(
                "mirror.metadata.refresh.interval.ms",
                "5000",
                "log.cleaner.backoff.ms",
                "1000",
                "replica.lag.time.max.ms",
                "4000",
                "offsets.topic.num.partitions",
                "1",
                "transaction.state.log.num.partitions",
                "1",
                "mirror.state.topic.num.partitions",
                "1"));
        all.putAll(settings);
        this.simulated = simulated;
        this.mirror = new MirrorWorld(simulated, nodes, all);
        this.source = mirror.source;
        this.target = new Target(source);
        this.applications = mirror.applications;
        source.holes = 0;
        mirror.configs.keySet().removeAll(Set.of("fetch.max.bytes", "fetch.response.max.bytes"));
    }

    public SourceLog log(int partition) {
        return source.log(TOPIC, partition);
    }

    /** For a condition that sends requests. Returns false on a timeout. */
    public boolean poll(BooleanSupplier condition) {
        long deadlineMs = mirror.nowMs() + PATIENCE_MS;
        for (long pauseMs = 100; !condition.getAsBoolean(); pauseMs = Math.min(POLL_MS_MAX, pauseMs * 3 / 2)) {
            if (mirror.nowMs() > deadlineMs) {
                return false;
            }
            mirror.run(pauseMs);
        }
        return true;
    }

    /** Repeats a command until it succeeds. After a lost response, an ended push may already be gone. */
    public void insist(Supplier<MirrorResponse> command) {
        BooleanSupplier succeeds = () -> {
            try {
                MirrorResponse response = command.get();
                simulated.note("operator", response.toString());
                return Operator.errorOf(response) == 0 || codes(response).contains(StatusCode.NOT_PUSHED);
            } catch (RequestFailed e) {
                simulated.note("operator", e.getMessage());
                return false;
            }
        };
        // After a power failure, one request can outlast the first poll.
        if (!poll(succeeds)) {
            Violation.require(poll(succeeds), Invariant.PROGRESS, () -> "A command keeps failing");
        }
    }

    public static List<StatusCode> codes(MirrorResponse response) {
        return codes(response.topics().stream()
                .flatMap(topic -> topic.causes().stream())
                .toList());
    }

    public static List<StatusCode> codes(List<Notice> notices) {
        return notices.stream().map(notice -> StatusCode.valueOf(notice.code())).toList();
    }

    /** Asserts that the command has failed, and returns the reasons. */
    public static List<StatusCode> refusal(MirrorResponse response) {
        if (Operator.errorOf(response) == 0) {
            throw new AssertionError("The command succeeded: " + response);
        }
        return codes(response);
    }
}
