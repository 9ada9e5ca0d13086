package io.kagami.mirror.sync.moves;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.use.StreamsTopics;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Assigns changelogs to groups by name. {@code app-word-count-changelog} fits both {@code app-word} and {@code app}, and Kafka does not tell whose it is.
 * It counts for the longest ID, and for each shorter one unless the offsets show that only a longer one can be a Kafka Streams application. Used on the mirror's loop only.
 */
final class ChangelogOwners {
    /** Kafka Streams commits a small version byte and a timestamp of eight bytes, in Base64. */
    private static final Pattern STREAMS_METADATA = Pattern.compile("A[A-Za-z0-9+/]{11,}={0,2}");

    /** @param rivals the longer group IDs that the name also fits */
    private record Claim(String topic, List<String> rivals) {
        boolean shared() {
            return !rivals.isEmpty();
        }
    }

    private final MirrorContext mirror;
    private final SyncedGroups synced;
    private final Map<String, List<Claim>> claims = new TreeMap<>();
    private final Set<String> topics = new TreeSet<>();
    private final Map<String, CompletableFuture<Boolean>> usesStreams = new TreeMap<>();

    /** @param others the other known groups of the source */
    ChangelogOwners(
            MirrorContext mirror, SyncedGroups synced, Set<String> names, Set<String> groups, Set<String> others) {
        this.mirror = mirror;
        this.synced = synced;
        for (String topic : names) {
            List<String> rivals = new ArrayList<>();
            String name = mirror.config().prefix().strip(topic);
            int end = name.length() - StreamsTopics.CHANGELOG_SUFFIX.length();
            while ((end = name.lastIndexOf('-', end - 1)) > 0) {
                String group = name.substring(0, end);
                if (groups.contains(group)) {
                    claims.computeIfAbsent(group, any -> new ArrayList<>()).add(new Claim(topic, List.copyOf(rivals)));
                    topics.add(topic);
                }
                if (groups.contains(group) || others.contains(group)) {
                    rivals.add(group);
                }
            }
        }
    }

    Set<String> topics() {
        return topics;
    }

    /** Turns the problems of changelogs into a reason for each group that they affect. */
    CompletableFuture<Map<String, String>> reasons(Map<String, String> problems) {
        Map<String, String> reasons = new TreeMap<>();
        List<CompletableFuture<Void>> checks = new ArrayList<>();
        claims.forEach((group, all) -> {
            List<Claim> affected = all.stream()
                    .filter(claim -> problems.containsKey(claim.topic()))
                    .toList();
            boolean hasOwn = all.stream().anyMatch(claim -> !claim.shared());
            checks.add(Tasks.all(affected.stream()
                            .map(claim -> hasOwn ? CompletableFuture.completedFuture(true) : mayOwn(group, claim))
                            .toList())
                    .thenAccept(owns -> {
                        List<Claim> own = IntStream.range(0, affected.size())
                                .filter(owns::get)
                                .mapToObj(affected::get)
                                .toList();
                        if (!own.isEmpty()) {
                            reasons.put(
                                    group,
                                    Texts.named(
                                            own,
                                            claim -> (claim.shared() ? "its possible changelog " : "its changelog ")
                                                    + claim.topic() + " " + problems.get(claim.topic())));
                        }
                    }));
        });
        return Tasks.all(checks).thenApply(checked -> reasons);
    }

    /** Before 2.4, Kafka Streams committed no metadata, so its absence counts only against a rival that may have it. */
    private CompletableFuture<Boolean> mayOwn(String group, Claim claim) {
        return mayUseStreams(group)
                .thenCombine(
                        Tasks.all(
                                claim.rivals().stream().map(this::mayUseStreams).toList()),
                        (own, rivals) -> own || !rivals.contains(true));
    }

    /** True unless the group's synced offsets show otherwise. */
    private CompletableFuture<Boolean> mayUseStreams(String group) {
        return usesStreams.computeIfAbsent(group, this::readOffsets);
    }

    private CompletableFuture<Boolean> readOffsets(String group) {
        List<PartitionName> partitions = mirror.cluster().topicsOf(mirror.name()).stream()
                .flatMap(topic -> mirror.partitionsOf(topic).stream())
                .filter(id -> !synced.isAbsent(new SyncedOffsets.Key(group, id.topicId(), id.partition())))
                .map(id -> id.at())
                .toList();
        return mirror.flow()
                .on(mirror.groups().standing(group, partitions))
                .handle((standing, failure) -> failure != null
                        || standing.offsets().isEmpty()
                        || standing.offsets().values().stream().anyMatch(offset -> STREAMS_METADATA
                                .matcher(offset.metadata())
                                .matches()));
    }
}
