package io.kagami.mirror.source;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/** One read of the source's committed offsets that succeeds only if it is complete. It completes with the denied groups. Used on the mirror's loop only. */
public final class SourceOffsets implements SourceGroups.Reader {
    /** No more fit into an entry of the cut, which counts them exactly once it has them. */
    private static final int OFFSETS_PER_ENTRY = 20;

    public interface Receiver {
        /** @param pending the partitions whose offsets an unfinished commit withholds */
        void accept(String group, Map<PartitionName, GroupPosition> committed, Set<PartitionName> pending);
    }

    private final Receiver receiver;
    private final long entriesMax;

    private final Set<String> denied = new TreeSet<>();
    private String problem;
    private long entries;

    private SourceOffsets(MirrorContext mirror, Receiver receiver) {
        this.entriesMax = mirror.options().cutEntriesMax();
        this.receiver = receiver;
    }

    /** Reads the listed groups and the named ones, as far as the mirror selects them. */
    public static CompletableFuture<Set<String>> readAll(
            MirrorContext mirror,
            SourceCluster source,
            Set<String> named,
            Set<PartitionName> partitions,
            Receiver receiver) {
        SourceOffsets reader = new SourceOffsets(mirror, receiver);
        return reader.of(mirror, source, named, partitions).read().thenApply(listing -> reader.result());
    }

    public static CompletableFuture<Set<String>> readNamed(
            MirrorContext mirror,
            SourceCluster source,
            Set<String> groups,
            Set<PartitionName> partitions,
            Receiver receiver) {
        SourceOffsets reader = new SourceOffsets(mirror, receiver);
        return reader.of(mirror, source, groups, partitions).readKnown().thenApply(listing -> reader.result());
    }

    private SourceGroups of(
            MirrorContext mirror, SourceCluster source, Set<String> named, Set<PartitionName> partitions) {
        TopicSelector selected = mirror.config().syncs().groups();
        Set<String> known = named.stream().filter(selected::matches).collect(Collectors.toSet());
        return new SourceGroups(
                source, mirror.flow(), new SourceGroups.Query(selected, known, List.of(), partitions, true), this);
    }

    @Override
    public CompletionStage<Void> onGroups(Map<String, SourceGroups.Offsets> groups, long requestedAtMs) {
        groups.forEach((group, offsets) -> {
            offsets.errors().values().stream()
                    .filter(error -> error != Errors.UNSTABLE_OFFSET_COMMIT)
                    .forEach(error -> onProblem(
                            "an offset of group " + Printable.of(group) + " cannot be read: " + error.name()));
            entries += Math.ceilDiv(offsets.committed().size(), OFFSETS_PER_ENTRY);
            if (entries <= entriesMax) {
                receiver.accept(group, offsets.committed(), offsets.errors().keySet());
            }
        });
        return completedFuture(null);
    }

    /** A group ID counts as one entry for each 256 characters. */
    @Override
    public boolean admits(String group) {
        entries += 1 + group.length() / 256;
        return entries <= entriesMax;
    }

    @Override
    public void onDenied(String group) {
        denied.add(group);
    }

    @Override
    public void onProblem(String text) {
        problem = text;
    }

    private Set<String> result() {
        if (entries > entriesMax) {
            throw new Halt(StatusCode.CUT_TOO_LARGE.of());
        } else if (problem != null) {
            throw new Refused(Errors.COORDINATOR_NOT_AVAILABLE.code(), problem);
        }
        return denied;
    }
}
