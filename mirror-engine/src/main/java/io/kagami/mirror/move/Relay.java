package io.kagami.mirror.move;

import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import io.kagami.protocol.MirrorMessages.MirrorDefinition;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorDiff;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerJson;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The requests to the {@link BufferNode}. One of its mirrors fetches from the source, and the other pushes to the target. */
final class Relay {
    private static final String SOURCE = "source";
    private static final String TARGET = "target";

    /**
     * One topic of the node.
     *
     * @param pushState null unless it is pushed
     * @param problems why the target cannot be prepared or swept
     */
    record Topic(
            boolean paused,
            List<MirrorPartitionDescription> fetched,
            String pushState,
            List<MirrorPartitionDescription> pushed,
            List<Notice> problems) {
        static final Topic ABSENT = new Topic(false, List.of(), null, List.of(), List.of());

        boolean exists() {
            return !fetched.isEmpty();
        }

        boolean leavesOut() {
            return fetched.stream().anyMatch(partition -> partition.leftOut() != null);
        }

        boolean isPushed() {
            return pushState != null;
        }

        boolean isHandedOver() {
            return PushState.HANDED_OVER.name().equals(pushState);
        }

        boolean isFetching() {
            return exists() && fetched.stream().allMatch(partition -> "MIRRORING".equals(partition.state()));
        }

        /** Whether all partitions are pushed without a delay, such as a retry or fillers that the target has yet to clean. */
        boolean isSteady() {
            return isPushed()
                    && pushed.stream()
                            .allMatch(partition -> PushState.PUSHING.name().equals(partition.state())
                                    && Stream.ofNullable(partition.notes())
                                            .flatMap(List::stream)
                                            .allMatch(note -> note.is(StatusCode.PUSH_OPEN_TRANSACTION)
                                                    || note.is(StatusCode.PUSH_SKIPPED)));
        }

        /** The target has all offsets below it. -1 if it is unknown. */
        long confirmedOffset(int number) {
            return pushed.stream()
                    .filter(partition -> partition.partition() == number)
                    .mapToLong(MirrorPartitionDescription::sourceOffset)
                    .findAny()
                    .orElse(-1);
        }

        /** The failures that no retry will end. */
        List<Notice> failures() {
            return Stream.concat(fetched.stream(), pushed.stream())
                    .filter(partition -> partition.error() != null && partition.retryAttempt() < 0)
                    .map(partition -> partition.error().with(Notice.SUBJECTS, "partition " + partition.partition()))
                    .toList();
        }

        /** Retried failures, and notes. */
        List<Notice> delays() {
            Stream<Notice> ofPartitions = Stream.concat(pushed.stream(), fetched.stream())
                    .flatMap(partition -> Stream.concat(
                            Stream.ofNullable(partition.retryAttempt() > 0 ? partition.error() : null),
                            partition.notes() == null ? Stream.of() : partition.notes().stream()));
            return Stream.concat(problems.stream(), ofPartitions).toList();
        }
    }

    private final EmbeddedNode.Running node;

    /** By mirror, the configs that depend on the move's state, as the node has them. An empty value is unset. */
    private final Map<String, Map<String, String>> variable = Map.of(SOURCE, new TreeMap<>(), TARGET, new TreeMap<>());

    Relay(EmbeddedNode.Running node) {
        this.node = node;
    }

    /** Creates the mirrors, or gives them the present addresses and credentials. */
    void define(Side source, Side target, StoredMove stored, long bytesPerSecond) {
        variable.get(SOURCE).putAll(ofSource(stored, bytesPerSecond));
        variable.get(TARGET).putAll(ofTarget(stored));
        var response = call(
                PrivateApi.APPLY_CLUSTER_MIRRORS,
                new ApplyClusterMirrorsRequest(List.of(definition(SOURCE, source), definition(TARGET, target)), false),
                ApplyClusterMirrorsResponse.class);
        for (MirrorDiff mirror : response.mirrors()) {
            if (mirror.errorCode() != 0) {
                throw new Refused("The client configuration of the " + mirror.mirror() + " cannot be used:\n"
                        + mirror.errorMessage());
            }
        }
        check(response.errorCode(), response.errorMessage());
    }

    private MirrorDefinition definition(String name, Side side) {
        Map<String, String> configs = side.mirrorConfigs();
        variable.get(name).entrySet().stream()
                .filter(config -> !config.getValue().isEmpty())
                .forEach(config -> configs.put(config.getKey(), config.getValue()));
        configs.put("salvage", "false");
        configs.put("config.sync.destructive", "apply");
        configs.put("acls.exclude", "*");
        configs.put("logins.exclude", ".*");
        configs.put("failover.mode", "latest");
        // The drain syncs them once more.
        configs.put("groups.sync.interval.ms", "60000");
        return new MirrorDefinition(name, configs);
    }

    private static Map<String, String> ofSource(StoredMove stored, long bytesPerSecond) {
        return Map.of(
                "throttle.rate",
                bytesPerSecond == ByteRate.UNLIMITED ? "" : Long.toString(bytesPerSecond),
                "groups.exclude",
                patterns(stored.groups().keySet().stream().filter(stored::movesByItself)));
    }

    private static Map<String, String> ofTarget(StoredMove stored) {
        return Map.of(
                "push.read.topics",
                patterns(stored.topics().keySet().stream()
                        .filter(name -> stored.topics().get(name).read())),
                "groups.exclude",
                patterns(stored.groups().keySet().stream().filter(stored::movesByItself)));
    }

    private static String patterns(Stream<String> names) {
        return names.map(Relay::onlyMatching).collect(Collectors.joining(","));
    }

    /** A group's name can have any character. */
    private static String onlyMatching(String name) {
        return name.codePoints()
                .mapToObj(each -> each < 128 && (Character.isLetterOrDigit(each) || each == '-' || each == '_')
                        ? Character.toString(each)
                        : "\\x{" + Integer.toHexString(each) + "}")
                .collect(Collectors.joining("", "(", ")"));
    }

    static boolean canExclude(String group) {
        return onlyMatching(group).length() <= TopicSelector.PATTERN_CHARS_MAX;
    }

    /** Gives the node the rate, the groups that no handover may set, and the topics that have readers. */
    void configure(StoredMove stored) {
        alter(SOURCE, ofSource(stored, stored.bytesPerSecond()));
        alter(TARGET, ofTarget(stored));
    }

    /** While one of these topics lags, no other is fetched. */
    void prefer(List<String> topics) {
        alter(SOURCE, Map.of("priority.topics", patterns(topics.stream())));
    }

    private void alter(String mirror, Map<String, String> wanted) {
        Map<String, String> changes = new TreeMap<>();
        wanted.forEach((key, value) -> {
            if (!value.equals(variable.get(mirror).getOrDefault(key, ""))) {
                changes.put(key, value.isEmpty() ? null : value);
            }
        });
        if (!changes.isEmpty()) {
            MirrorResponse response = call(
                    PrivateApi.ALTER_CLUSTER_MIRROR,
                    new AlterClusterMirrorRequest(mirror, changes),
                    MirrorResponse.class);
            check(response.errorCode(), response.errorMessage());
            variable.get(mirror).putAll(wanted);
        }
    }

    Map<String, Topic> topics() {
        var response = call(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsRequest(List.of(SOURCE, TARGET)),
                DescribeClusterMirrorsResponse.class);
        check(response.errorCode(), response.errorMessage());
        response.mirrors().forEach(mirror -> check(mirror.errorCode(), mirror.errorMessage()));
        Map<String, MirrorDescription> mirrors =
                response.mirrors().stream().collect(Collectors.toMap(MirrorDescription::mirror, mirror -> mirror));
        Map<String, MirrorTopicDescription> pushes = new HashMap<>();
        Objects.requireNonNullElse(mirrors.get(TARGET).pushes(), List.<MirrorTopicDescription>of())
                .forEach(push -> pushes.put(push.topic(), push));
        Map<String, List<Notice>> problems = mirrors.get(TARGET).health().notes().stream()
                .collect(Collectors.groupingBy(
                        note -> note.values().getOrDefault(Notice.SUBJECTS, ""),
                        Collectors.mapping(note -> note.with(Notice.SUBJECTS, null), Collectors.toList())));
        Map<String, Topic> topics = new TreeMap<>();
        for (MirrorTopicDescription topic : mirrors.get(SOURCE).topics()) {
            MirrorTopicDescription push = pushes.get(topic.topic());
            topics.put(
                    topic.topic(),
                    new Topic(
                            "PAUSED".equals(topic.desiredState()),
                            topic.partitions(),
                            push == null ? null : push.desiredState(),
                            push == null ? List.of() : push.partitions(),
                            problems.getOrDefault(topic.topic(), List.of())));
        }
        return topics;
    }

    /** @param offsets by topic and partition, for those that are not copied whole */
    MirrorResponse start(Collection<String> topics, Map<String, List<Long>> offsets) {
        alter(
                SOURCE,
                Map.of(
                        "topics.start.offsets",
                        topics.stream()
                                .filter(offsets::containsKey)
                                .map(name -> offsets.get(name).stream()
                                        .map(String::valueOf)
                                        .collect(Collectors.joining(":", name + ":", "")))
                                .collect(Collectors.joining(","))));
        return send(PrivateApi.START_MIRROR_TOPICS, SOURCE, topics, null);
    }

    /** Drops a topic with its start offsets, and leaves the target as it is. */
    void forget(String topic) {
        Topic before = topics().getOrDefault(topic, Topic.ABSENT);
        if (!before.exists()) {
            return;
        } else if (before.isPushed()) {
            Findings.failures(endPush(List.of(topic), true), List.of(topic)).forEach(failure -> {
                throw new Refused("The buffer cannot drop " + topic + ": " + failure.text());
            });
        }
        try {
            node.deleteTopic(topic).toCompletableFuture().join();
        } catch (CompletionException e) {
            throw new Refused(
                    "The buffer cannot drop " + topic + ": " + Causes.of(e).getMessage(), e);
        }
    }

    MirrorResponse pause(Collection<String> topics) {
        return send(PrivateApi.PAUSE_MIRROR_TOPICS, SOURCE, topics, null);
    }

    MirrorResponse resume(Collection<String> topics) {
        return send(PrivateApi.RESUME_MIRROR_TOPICS, SOURCE, topics, null);
    }

    /** Retries failed partitions. One that cannot be retried stays failed, which {@link #topics} shows. */
    void retry(Collection<String> topics) {
        send(PrivateApi.RECOVER_MIRROR_TOPICS, SOURCE, topics, null);
        send(PrivateApi.RECOVER_MIRROR_TOPICS, TARGET, topics, null);
    }

    /** Empties the buffer, and fetches from the source's log start again. */
    MirrorResponse refetch(Collection<String> topics) {
        return send(PrivateApi.RECOVER_MIRROR_TOPICS, SOURCE, topics, null, Permit.RECOPY);
    }

    /** Drops topics that the source has deleted or recreated. */
    MirrorResponse followReplacement(Collection<String> topics) {
        return send(PrivateApi.ACCEPT_MIRROR_TOPICS, SOURCE, topics, null);
    }

    MirrorResponse planPush(Collection<String> topics, boolean acceptsMarkers) {
        return acceptsMarkers
                ? send(PrivateApi.PUSH_MIRROR_TOPICS, TARGET, topics, null, Permit.ACCEPT_MARKERS, Permit.DRY_RUN)
                : send(PrivateApi.PUSH_MIRROR_TOPICS, TARGET, topics, null, Permit.DRY_RUN);
    }

    MirrorResponse push(Collection<String> topics, boolean acceptsMarkers) {
        return acceptsMarkers
                ? send(PrivateApi.PUSH_MIRROR_TOPICS, TARGET, topics, null, Permit.ACCEPT_MARKERS)
                : send(PrivateApi.PUSH_MIRROR_TOPICS, TARGET, topics, null);
    }

    /** @param force whether the target's configs stay as they are */
    MirrorResponse endPush(Collection<String> topics, boolean force) {
        return force
                ? send(PrivateApi.PUSH_MIRROR_TOPICS, TARGET, topics, null, Permit.OFF, Permit.FORCE)
                : send(PrivateApi.PUSH_MIRROR_TOPICS, TARGET, topics, null, Permit.OFF);
    }

    /** Syncs the group offsets and configs. It stops nothing. */
    MirrorResponse drain(Collection<String> topics, long timeoutMs) {
        return send(PrivateApi.STOP_MIRROR_TOPICS, SOURCE, topics, timeoutMs, Permit.DRAIN);
    }

    MirrorResponse handOver(Collection<String> topics, long timeoutMs, boolean force) {
        return force
                ? send(PrivateApi.HAND_OVER_MIRROR_TOPICS, TARGET, topics, timeoutMs, Permit.FORCE)
                : send(PrivateApi.HAND_OVER_MIRROR_TOPICS, TARGET, topics, timeoutMs);
    }

    /** That of each topic's last handover. */
    Map<String, Receipt> receipts() {
        Map<String, Receipt> last = new HashMap<>();
        readLedger(
                true,
                TARGET,
                page -> page.texts().stream()
                        .map(LedgerJson::readReceipt)
                        .forEach(receipt -> last.put(receipt.topic(), receipt)));
        return last;
    }

    /** Lets the push continue after records of which the source has no intact copy either. */
    void acknowledgeDamage(String topic) {
        readLedger(false, SOURCE, page -> {
            for (int i = 0; i < page.texts().size(); i++) {
                LedgerEntry entry = LedgerJson.readEntry(page.texts().get(i));
                LedgerEntryState state = page.states().get(i);
                if (entry.kind() == LedgerEntry.Kind.DAMAGED
                        && entry.topic().equals(topic)
                        && state.acknowledgedAtMs() < 0) {
                    var response = call(
                            PrivateApi.ACKNOWLEDGE_MIRROR_LEDGER,
                            new AcknowledgeMirrorLedgerRequest(entry.mirror(), List.of(state.id())),
                            AcknowledgeMirrorLedgerResponse.class);
                    check(response.errorCode(), response.errorMessage());
                }
            }
        });
    }

    private void readLedger(boolean receipts, String mirror, Consumer<ReadMirrorLedgerResponse> pages) {
        for (long offset = 0; offset >= 0; ) {
            var page = call(
                    PrivateApi.READ_MIRROR_LEDGER,
                    new ReadMirrorLedgerRequest(receipts, mirror, List.of(), offset),
                    ReadMirrorLedgerResponse.class);
            check(page.errorCode(), page.errorMessage());
            pages.accept(page);
            offset = page.nextOffset();
        }
    }

    private MirrorResponse send(
            PrivateApi api, String mirror, Collection<String> topics, Long timeoutMs, Permit... options) {
        if (topics.isEmpty()) {
            return new MirrorResponse((short) 0, null, List.of(), List.of());
        }
        List<String> words = topics.stream().map(CommandText::onlyMatching).toList();
        return call(
                api,
                new MirrorTopicsRequest(
                        mirror,
                        words,
                        List.of(),
                        Stream.of(options).map(Permit::option).toList(),
                        null,
                        timeoutMs,
                        null),
                MirrorResponse.class);
    }

    private static void check(short errorCode, String errorMessage) {
        if (errorCode != 0) {
            throw new Refused("The buffer has refused a request: " + Wire.sentence(errorCode, errorMessage));
        }
    }

    /** The node ends an operation that makes no progress. */
    private <B extends Body> B call(PrivateApi api, Body request, Class<B> response) {
        return response.cast(node.serve(api, request).toCompletableFuture().join());
    }
}
