package io.kagami.protocol;

import io.kagami.protocol.Layout.Inline;
import io.kagami.protocol.Layout.Nullable;
import io.kagami.protocol.Layout.Tag;
import io.kagami.protocol.security.LoginReport;
import io.kagami.protocol.security.SourceUsers;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.ListedRange;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.NodeScrub;
import io.kagami.protocol.status.NodeVersion;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StoredFailover;
import io.kagami.protocol.status.SyncNotes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * The bodies of the requests and responses of {@link PrivateApi}. Each record defines its bytes as {@link Layout} describes, so the order of
 * released components is fixed.
 * Error codes are Kafka's where one exists, else those of {@link MirrorError}.
 */
public final class MirrorMessages {
    private MirrorMessages() {}

    /** Every body of a private RPC. */
    public sealed interface Body {}

    /** A request that names one mirror. */
    public sealed interface MirrorRequest extends Body {
        String mirror();
    }

    /** Every response begins with these two fields. */
    public sealed interface ResponseBody extends Body {
        short errorCode();

        String errorMessage();
    }

    /** The configs hold credentials, so printing shows their keys only. */
    public record CreateClusterMirrorRequest(String mirror, Map<String, String> configs) implements MirrorRequest {
        @Override
        public String toString() {
            return "CreateClusterMirrorRequest[mirror=" + mirror + ", configs=" + configs.keySet() + "]";
        }
    }

    /** The entries of a client file. Printing shows the keys only. */
    public record SourceConfig(Map<String, String> values) {
        @Override
        public String toString() {
            return "SourceConfig" + values.keySet();
        }
    }

    /** A null value deletes its key. Printing shows the keys only. */
    public record AlterClusterMirrorRequest(String mirror, Map<String, String> changes) implements MirrorRequest {
        @Override
        public String toString() {
            return "AlterClusterMirrorRequest[mirror=" + mirror + ", changes=" + changes.keySet() + "]";
        }
    }

    /**
     * One-way messages from one node to another. Printing omits them, because metadata records hold credentials.
     *
     * @param clusterId the sender's, or null while it has none
     * @param kind 0 for Raft, 1 for heartbeats
     */
    public record NodeMessagesRequest(@Nullable String clusterId, short kind, List<ByteBuffer> messages)
            implements Body {
        @Override
        public String toString() {
            return "NodeMessagesRequest[clusterId=" + clusterId + ", kind=" + kind + ", messages=" + messages.size()
                    + "]";
        }
    }

    /** @param clusterId the receiver's; null while it has none, or if the sender is not authorized */
    public record NodeMessagesResponse(
            short errorCode,
            @Nullable String errorMessage,
            @Nullable String clusterId) implements ResponseBody {}

    /** @param mailbox the address that the sender has given to the other nodes */
    public record PollNodeMessagesRequest(@Nullable String clusterId, String mailbox, int maxWaitMs) implements Body {}

    public record PollNodeMessagesResponse(
            short errorCode, @Nullable String errorMessage, List<NodeMessage> messages) implements ResponseBody {}

    /** @param kind as in NodeMessages */
    public record NodeMessage(short kind, ByteBuffer bytes) {}

    public record ApplyClusterMirrorsRequest(List<MirrorDefinition> mirrors, boolean dryRun) implements Body {
        public static final int MIRRORS_MAX = 1000;
    }

    /** All configs of a mirror. A null value keeps the stored one. Printing shows the keys only. */
    public record MirrorDefinition(String mirror, Map<String, String> configs) {
        @Override
        public String toString() {
            return "MirrorDefinition[mirror=" + mirror + ", configs=" + configs.keySet() + "]";
        }
    }

    /**
     * @param mirrors after an error, only those that caused it
     * @param unlisted the visible mirrors that the request does not name
     */
    public record ApplyClusterMirrorsResponse(
            short errorCode, @Nullable String errorMessage, List<MirrorDiff> mirrors, List<String> unlisted)
            implements ResponseBody {}

    /** @param errorMessage one problem per line */
    public record MirrorDiff(
            String mirror,
            short errorCode,
            @Nullable String errorMessage,
            boolean created,
            List<ConfigDiff> changes,
            List<String> warnings) {}

    /** Both values of a secret are null. */
    public record ConfigDiff(
            String key,
            Kind kind,
            boolean secret,
            @Nullable String before,
            @Nullable String after) {
        public enum Kind {
            UNKNOWN,
            ADDED,
            CHANGED,
            REMOVED,
            /** The secret is stored if it differs, but the client may not learn whether it does. */
            UNDISCLOSED
        }
    }

    public record DeleteClusterMirrorRequest(String mirror) implements MirrorRequest {}

    /**
     * Body of Start-, Stop-, Pause-, Resume-, Recover- and VerifyMirrorTopics, and of CheckClusterMirror.
     *
     * @param topics names, RE2 patterns or {@code all}
     * @param exclude patterns taken out again
     * @param options what the operator allows beyond the usual, such as {@code truncate-local}
     * @param operationId of a start or stop; null lets the broker choose one
     * @param timeoutMs of a drain or a handover, or null
     * @param maxLagMs the lag that a check accepts, or null
     * @param offsetGap the offsets that a failover skips, or null for an estimate. It needs the option {@code offset-gap}.
     * @param latestOffsets stands for the option {@code latest-offsets} in a request from the CLI of 0.10.0
     * @param overrides the options {@code covered-offsets} and {@code no-offset-gap} from that CLI
     * @param toTimeMs the time to which an undo returns the topics, or null
     * @param keptIds the items that an accept removes, or the counts that a recover confirms; empty for all that the topics have now
     * @param sourceConfig with which an undo logs in to the source, or null. It needs the option {@code source-config}.
     */
    public record MirrorTopicsRequest(
            String mirror,
            List<String> topics,
            List<String> exclude,
            List<String> options,
            @Tag(0) String operationId,
            @Tag(1) Long timeoutMs,
            @Tag(2) Long maxLagMs,
            @Tag(3) Long offsetGap,
            @Tag(4) boolean latestOffsets,
            @Tag(5) List<String> overrides,
            @Tag(6) Long toTimeMs,
            @Tag(7) List<String> keptIds,
            @Tag(8) SourceConfig sourceConfig)
            implements MirrorRequest {
        /** Begins the option with which the CLI of 0.10.0 repeats {@code timeoutMs}. */
        public static final String TIMEOUT_OPTION = "timeout-ms=";

        /** The same for {@code maxLagMs}. */
        public static final String MAX_LAG_OPTION = "max-lag-ms=";

        /** A partition needs a segment for each 2^31 skipped offsets. */
        public static final long OFFSET_GAP_MAX = 100_000_000_000L;

        public MirrorTopicsRequest(String mirror, List<String> topics, List<String> exclude, List<String> options) {
            this(mirror, topics, exclude, options, null, null, null);
        }

        public MirrorTopicsRequest(
                String mirror,
                List<String> topics,
                List<String> exclude,
                List<String> options,
                String operationId,
                Long timeoutMs,
                Long maxLagMs) {
            this(
                    mirror,
                    topics,
                    exclude,
                    options,
                    operationId,
                    timeoutMs,
                    maxLagMs,
                    null,
                    false,
                    List.of(),
                    null,
                    List.of(),
                    null);
        }

        public MirrorTopicsRequest withToTime(Long timeMs) {
            return new MirrorTopicsRequest(
                    mirror,
                    topics,
                    exclude,
                    options,
                    operationId,
                    timeoutMs,
                    maxLagMs,
                    offsetGap,
                    latestOffsets,
                    overrides,
                    timeMs,
                    keptIds,
                    sourceConfig);
        }

        public MirrorTopicsRequest withSourceConfig(SourceConfig config) {
            return new MirrorTopicsRequest(
                    mirror,
                    topics,
                    exclude,
                    options,
                    operationId,
                    timeoutMs,
                    maxLagMs,
                    offsetGap,
                    latestOffsets,
                    overrides,
                    toTimeMs,
                    keptIds,
                    config);
        }

        public MirrorTopicsRequest withKeptIds(List<String> ids) {
            return new MirrorTopicsRequest(
                    mirror,
                    topics,
                    exclude,
                    options,
                    operationId,
                    timeoutMs,
                    maxLagMs,
                    offsetGap,
                    latestOffsets,
                    overrides,
                    toTimeMs,
                    ids,
                    sourceConfig);
        }

        public MirrorTopicsRequest withOffsetGap(Long offsets) {
            return new MirrorTopicsRequest(
                    mirror,
                    topics,
                    exclude,
                    options,
                    operationId,
                    timeoutMs,
                    maxLagMs,
                    offsets,
                    latestOffsets,
                    overrides,
                    toTimeMs,
                    keptIds,
                    sourceConfig);
        }

        /** Includes the options that have fields of their own. */
        public List<String> allOptions() {
            List<String> all = new ArrayList<>(options);
            all.addAll(overrides);
            if (latestOffsets) {
                all.add("latest-offsets");
            }
            return all;
        }

        /** Moves the numbers among the options to their fields, and {@code latestOffsets} and {@code overrides} to the options. */
        public MirrorTopicsRequest normalized() {
            List<String> flags = allOptions();
            return new MirrorTopicsRequest(
                    mirror,
                    topics,
                    exclude,
                    flags,
                    operationId,
                    take(flags, TIMEOUT_OPTION, timeoutMs),
                    take(flags, MAX_LAG_OPTION, maxLagMs),
                    offsetGap,
                    false,
                    List.of(),
                    toTimeMs,
                    keptIds,
                    sourceConfig);
        }

        private static Long take(List<String> options, String prefix, Long field) {
            Predicate<String> matches = option -> option.matches(prefix + "\\d{1,15}");
            Optional<String> last = options.stream().filter(matches).reduce((first, second) -> second);
            options.removeIf(matches);
            return field == null && last.isPresent() ? Long.valueOf(last.get().substring(prefix.length())) : field;
        }
    }

    /** Answer of Create, Delete, Start, Stop, Pause, Resume. {@code warnings} are sentences for the operator; {@code notices} repeats those that have a code. */
    public record MirrorResponse(
            short errorCode,
            @Nullable String errorMessage,
            List<TopicResult> topics,
            List<String> warnings,
            @Tag(0) String operationId,
            @Tag(1) List<Notice> notices)
            implements ResponseBody {
        public MirrorResponse(
                short errorCode,
                String errorMessage,
                List<TopicResult> topics,
                List<String> warnings,
                String operationId) {
            this(errorCode, errorMessage, topics, warnings, operationId, List.of());
        }

        public MirrorResponse(short errorCode, String errorMessage, List<TopicResult> topics, List<String> warnings) {
            this(errorCode, errorMessage, topics, warnings, null);
        }

        public MirrorResponse with(List<TopicResult> otherTopics, List<String> otherWarnings) {
            return new MirrorResponse(errorCode, errorMessage, otherTopics, otherWarnings, operationId, notices);
        }
    }

    /**
     * @param errorMessage null, or with error code 0 what there is to say of a success
     * @param loss of a topic that has failed over; null in other results
     */
    public record TopicResult(
            String topic,
            short errorCode,
            @Nullable String errorMessage,
            @Tag(0) List<Notice> causes,
            @Tag(1) FailoverLoss loss) {
        public TopicResult(String topic, short errorCode, String errorMessage, List<Notice> causes) {
            this(topic, errorCode, errorMessage, causes, null);
        }

        public TopicResult(String topic, short errorCode, String errorMessage) {
            this(topic, errorCode, errorMessage, List.of());
        }

        public static TopicResult of(String topic, Errors error, Notice... causes) {
            return new TopicResult(topic, error.code(), Notice.join(List.of(causes)), List.of(causes));
        }
    }

    /** @param operationId null for all running and recent operations, without their results */
    public record DescribeMirrorOperationsRequest(
            String mirror, @Nullable String operationId) implements MirrorRequest {}

    /** @param operations empty if the requested one is not known */
    public record DescribeMirrorOperationsResponse(
            short errorCode, @Nullable String errorMessage, List<MirrorOperation> operations) implements ResponseBody {}

    /** @param gaps why the list may be incomplete */
    public record ListKeptRecordsResponse(
            short errorCode, @Nullable String errorMessage, List<KeptItem> items, List<Notice> gaps)
            implements ResponseBody {}

    /** @param ranges by their names; empty for all. Those that do not exist, or whose topic the client may not read, are left out. */
    public record DescribeKeptRangesRequest(List<String> ranges) implements Body {}

    public record DescribeKeptRangesResponse(
            short errorCode, @Nullable String errorMessage, List<ListedRange> ranges) implements ResponseBody {}

    /** Reads a range's batches from an offset of its partition, or its partition's journals from an offset of their log. */
    public record ReadKeptRangeRequest(String range, long offset) implements Body {}

    /**
     * @param batches have only records of the range's present offsets, and markers; they can be empty before the end
     * @param nextOffset -1 at the end
     */
    public record ReadKeptRangeResponse(
            short errorCode, @Nullable String errorMessage, ByteBuffer batches, long nextOffset)
            implements ResponseBody {
        public ReadKeptRangeResponse {
            batches = batches == null ? ByteBuffer.allocate(0) : batches;
        }
    }

    /**
     * Bytes of a journal of {@code kagami salvage produce}. They replace all that it had from the position on.
     *
     * @param offset in the log that has all journals of a partition's ranges
     * @param journal {@code TARGET_TOPIC/NAME}, or {@code /VERSION/NAME} for an imported file
     */
    public record JournalPiece(long offset, long ageMs, String journal, long position, ByteBuffer bytes) {}

    /** @param endOffset of the log, which the pieces may not reach yet */
    public record ReadProduceJournalsResponse(
            short errorCode, @Nullable String errorMessage, List<JournalPiece> pieces, long endOffset)
            implements ResponseBody {}

    /** Appends a {@link JournalPiece}. It fails with PRODUCER_FENCED unless the log ends at the offset, or has this piece there. */
    public record WriteProduceJournalRequest(String range, long offset, String journal, long position, ByteBuffer bytes)
            implements Body {}

    public record ListClusterMirrorsRequest() implements Body {}

    public record ListClusterMirrorsResponse(
            short errorCode, @Nullable String errorMessage, List<MirrorListing> mirrors) implements ResponseBody {}

    /** @param sourceStatus as in {@link MirrorDescription} */
    public record MirrorListing(
            String mirror,
            int topics,
            @Nullable String sourceClusterId,
            @Nullable String sourceBootstrapServers,
            @Tag(0) String sourceStatus,
            @Tag(1) MirrorHealth health) {}

    /**
     * Reads a piece of the loss ledger.
     *
     * @param receipts receipts of stops rather than losses
     * @param mirror null for all mirrors
     * @param topics names; empty for all
     * @param fromOffset 0 to begin, then {@code nextOffset} of the answer before
     */
    public record ReadMirrorLedgerRequest(
            boolean receipts, @Nullable String mirror, List<String> topics, long fromOffset) implements Body {}

    /**
     * @param texts JSON, version 1, one object each
     * @param nextOffset where to go on; -1 at the end
     * @param states one for each text; empty for receipts
     * @param mayBeStale on the first page, whether the node could not confirm with the quorum that its view is current
     */
    public record ReadMirrorLedgerResponse(
            short errorCode,
            @Nullable String errorMessage,
            List<String> texts,
            long nextOffset,
            @Tag(0) List<LedgerEntryState> states,
            @Tag(1) boolean mayBeStale)
            implements ResponseBody {
        public ReadMirrorLedgerResponse(
                short errorCode,
                String errorMessage,
                List<String> texts,
                long nextOffset,
                List<LedgerEntryState> states) {
            this(errorCode, errorMessage, texts, nextOffset, states, false);
        }

        public ReadMirrorLedgerResponse(short errorCode, String errorMessage, List<String> texts, long nextOffset) {
            this(errorCode, errorMessage, texts, nextOffset, List.of());
        }
    }

    /** @param acknowledgedAtMs -1 if the entry is not acknowledged */
    public record LedgerEntryState(Uuid id, long acknowledgedAtMs) {}

    /**
     * @param mirror empty for entries that belong to no mirror
     * @param entryIds from ReadMirrorLedger; those of other mirrors are ignored
     */
    public record AcknowledgeMirrorLedgerRequest(String mirror, List<Uuid> entryIds) implements MirrorRequest {
        public static final int ENTRIES_MAX = 500;
    }

    /** @param acknowledged the entries that this request has changed */
    public record AcknowledgeMirrorLedgerResponse(
            short errorCode, @Nullable String errorMessage, List<LedgerEntryState> acknowledged)
            implements ResponseBody {}

    /**
     * @param nodes empty for all
     * @param bytesPerSecond of the pass that it starts; 0 for each node's configured rate
     * @param forwarded whether a broker has sent it to a controller-only node, which then responds only for itself
     */
    public record ScrubRequest(List<Integer> nodes, long bytesPerSecond, boolean forwarded) implements Body {
        /** A slower pass would hold up the following ones for years. */
        public static final long BYTES_PER_SECOND_MIN = 100_000;
    }

    /** @param losses the cluster's unacknowledged lost ranges */
    public record ScrubResponse(
            short errorCode, @Nullable String errorMessage, List<NodeScrub> nodes, List<MirrorFinding> losses)
            implements ResponseBody {}

    /**
     * @param replace the users that may be changed although they are local, reserved or from another source
     * @param force whether to accept an input that is empty, stale, possibly truncated or from a cluster that no mirror copies
     * @param hasClusterId whether the input's source is known to be a cluster ID, and not a name
     */
    public record ImportUsersRequest(
            SourceUsers input,
            List<String> replace,
            boolean prune,
            boolean force,
            boolean dryRun,
            @Tag(0) boolean hasClusterId)
            implements Body {}

    public record ImportUsersResponse(
            short errorCode,
            @Nullable String errorMessage,
            List<ImportedUser> users,
            @Tag(0) List<Notice> notices) implements ResponseBody {}

    public record ImportedUser(String name, Outcome outcome) {
        public enum Outcome {
            CREATED,
            UPDATED,
            DELETED,
            UNCHANGED,
            /** The input lacks it, and it was not pruned. */
            LEFT_OVER,
            SKIPPED_LOCAL,
            /** A super user, or a user in the node's configuration. */
            SKIPPED_RESERVED,
            SKIPPED_OTHER_SOURCE,
            UNKNOWN
        }
    }

    /** @param forwarded whether a broker has sent it to a controller-only node, which then responds only for itself */
    public record NodeVersionsRequest(boolean forwarded) implements Body {}

    /** @param certificates the findings about the node's certificates, if the request was forwarded */
    public record NodeVersionsResponse(
            short errorCode,
            @Nullable String errorMessage,
            List<NodeVersion> nodes,
            @Tag(0) List<MirrorFinding> certificates)
            implements ResponseBody {}

    /**
     * @param mirrors empty: all
     * @param withPartitions false leaves the partitions of every topic out of the answer
     * @param sourceClusterId with {@code topicIds}: last mirrored positions are asked for, of mirrors from this cluster; null when none are
     * @param checkSource first contact each source, and evaluate the filters and ACLs there
     */
    public record DescribeClusterMirrorsRequest(
            List<String> mirrors,
            boolean withPartitions,
            @Nullable String sourceClusterId,
            List<Uuid> topicIds,
            @Tag(0) boolean checkSource)
            implements Body {
        public DescribeClusterMirrorsRequest(
                List<String> mirrors, boolean withPartitions, String sourceClusterId, List<Uuid> topicIds) {
            this(mirrors, withPartitions, sourceClusterId, topicIds, false);
        }

        /** With partitions, without positions. */
        public DescribeClusterMirrorsRequest(List<String> mirrors) {
            this(mirrors, true, null, List.of());
        }
    }

    /**
     * @param clusterId who answers; null when not told
     * @param positions of what was asked for, those that are known
     * @param cuts of the logs of what was asked for, as far as they matter to what others remember of them
     */
    public record DescribeClusterMirrorsResponse(
            short errorCode,
            @Nullable String errorMessage,
            @Nullable String clusterId,
            List<MirrorDescription> mirrors,
            List<MirroredPosition> positions,
            @Tag(0) List<MirroredCut> cuts)
            implements ResponseBody {}

    /**
     * A log of the answering cluster was cut for a mirror, of whatever source: what it has there now is not what others copied before.
     *
     * @param offset nothing at or above it remained
     */
    public record MirroredCut(Uuid topicId, int partition, long offset, long atMs) {}

    /**
     * Where a mirror of the partition from the cluster asked for was stopped last.
     *
     * @param mirror its name; it may be deleted since
     * @param epoch leader epoch of the last mirrored batch, -1 when there was none or it is gone since
     * @param endOffset exclusive
     * @param stopId larger for a later stop
     */
    public record MirroredPosition(
            Uuid topicId,
            int partition,
            @Nullable String mirror,
            int epoch,
            long endOffset,
            long stopId,
            long stoppedAtMs) {}

    /**
     * @param sourceStatus the text of {@code health}
     * @param syncs how the loops stand that take over what is not data
     * @param retryAttemptsMax after so many attempts a partition's failure is permanent; 0 = none is made
     * @param losses what the loss ledger has of the mirror
     * @param check null unless it was requested
     * @param health null with an error
     * @param pushes the topics that are pushed to the mirror's cluster, with the states of {@code PushState}. The source offsets of their partitions
     *     are the target's, and {@code mirroredBytes} counts the pushed bytes.
     */
    public record MirrorDescription(
            String mirror,
            short errorCode,
            @Nullable String errorMessage,
            @Nullable String sourceClusterId,
            @Nullable String sourceBootstrapServers,
            @Nullable String sourceStatus,
            List<MirrorTopicDescription> topics,
            List<MirrorSync> syncs,
            int retryAttemptsMax,
            List<MirrorLoss> losses,
            @Tag(0) SourceCheck check,
            @Tag(1) MirrorHealth health,
            @Tag(2) List<MirrorTopicDescription> pushes,
            @Tag(3) List<ForwardedTopic> forwards) {
        public MirrorDescription withTopics(List<MirrorTopicDescription> others) {
            return new MirrorDescription(
                    mirror,
                    errorCode,
                    errorMessage,
                    sourceClusterId,
                    sourceBootstrapServers,
                    sourceStatus,
                    others,
                    syncs,
                    retryAttemptsMax,
                    losses,
                    check,
                    health,
                    pushes,
                    forwards);
        }

        public MirrorDescription withPushes(List<MirrorTopicDescription> others) {
            return new MirrorDescription(
                    mirror,
                    errorCode,
                    errorMessage,
                    sourceClusterId,
                    sourceBootstrapServers,
                    sourceStatus,
                    topics,
                    syncs,
                    retryAttemptsMax,
                    losses,
                    check,
                    health,
                    others,
                    forwards);
        }

        public MirrorDescription withForwards(List<ForwardedTopic> others) {
            return new MirrorDescription(
                    mirror,
                    errorCode,
                    errorMessage,
                    sourceClusterId,
                    sourceBootstrapServers,
                    sourceStatus,
                    topics,
                    syncs,
                    retryAttemptsMax,
                    losses,
                    check,
                    health,
                    pushes,
                    others);
        }

        public MirrorDescription with(SourceCheck result) {
            return with(errorMessage, topics, syncs, result);
        }

        public MirrorDescription with(
                String errorMessage, List<MirrorTopicDescription> topics, List<MirrorSync> syncs, SourceCheck check) {
            return new MirrorDescription(
                    mirror,
                    errorCode,
                    errorMessage,
                    sourceClusterId,
                    sourceBootstrapServers,
                    sourceStatus,
                    topics,
                    syncs,
                    retryAttemptsMax,
                    losses,
                    check,
                    health,
                    pushes,
                    forwards);
        }
    }

    /** What a mirror's filters match on its source now, and what would keep it from mirroring as configured. */
    public record SourceCheck(List<PatternMatch> matches, List<String> warnings) {}

    /**
     * One pattern of a filter.
     *
     * @param count number of matching names
     * @param examples the first of them, in order
     */
    public record PatternMatch(String key, String pattern, int count, List<String> examples) {}

    /** How much a {@link MirrorFinding} matters. */
    public enum Severity {
        ERROR,
        /** Something could not be checked. */
        UNKNOWN,
        WARNING
    }

    /**
     * One result of a plan, a check or a verification.
     *
     * @param kind the name of a {@link FindingKind}, possibly one of a later release
     * @param topic null if it concerns no single topic
     */
    public record MirrorFinding(
            Severity severity,
            String kind,
            @Nullable String topic,
            String text,
            @Tag(0) Notice notice) {
        public boolean is(FindingKind other) {
            return kind.equals(other.name());
        }
    }

    /**
     * Printing shows the keys of the configs only.
     *
     * @param start the start to preview; without topics, that of {@code topics.include} or else of all topics
     * @param configs of a mirror that does not exist yet; empty for an existing one
     */
    public record PlanClusterMirrorRequest(@Inline MirrorTopicsRequest start, Map<String, String> configs)
            implements MirrorRequest {
        @Override
        public String mirror() {
            return start.mirror();
        }

        @Override
        public String toString() {
            return "PlanClusterMirrorRequest[start=" + start + ", configs=" + configs.keySet() + "]";
        }
    }

    /**
     * @param sourceClusterId null if the source did not respond
     * @param hasBucket whether the destination copies all topics to a bucket
     * @param abilities null if they are unknown
     */
    public record PlanClusterMirrorResponse(
            short errorCode,
            @Nullable String errorMessage,
            @Nullable String sourceClusterId,
            int sourceBrokers,
            int replicationFactor,
            String startPosition,
            List<PlannedTopic> topics,
            List<MirrorFinding> findings,
            @Tag(0) boolean hasBucket,
            @Tag(1) List<SourceAbility> abilities)
            implements ResponseBody {}

    /**
     * A feature that depends on the source.
     *
     * @param obstacle why the source does not support it; null if it does
     */
    public record SourceAbility(String name, @Nullable String obstacle) {
        public static final String FAILBACK = "failback";
        public static final String CUT = "cut";
        public static final String FORWARDING = "forwarding";
        public static final String USER_IMPORT = "userImport";
    }

    /**
     * @param action CREATE, ADOPT (an existing topic), MIRRORED (already), EXCLUDED or REFUSED
     * @param bytes of one replica on the source; -1 if unknown, or if the topic would not be created
     * @param detail the rule that selects or excludes the topic
     * @param localBytes the part of the bytes that its local retention would keep on disk, or -1 if unknown; null unless it would be created and offload
     */
    public record PlannedTopic(
            String topic,
            String action,
            int partitions,
            long bytes,
            String detail,
            @Tag(0) Long localBytes) {}

    /**
     * @param lagMs the largest of the checked partitions, or -1 if one is unknown
     * @param offsetsAgeMs since the group offsets were last synced; -1 if that is unknown, null if the mirror syncs none
     * @param cut null if the mirror keeps none
     * @param failover null if the mirror stores none
     * @param logins null if they were not checked
     * @param abilities null if they are unknown
     */
    public record CheckClusterMirrorResponse(
            short errorCode,
            @Nullable String errorMessage,
            int topics,
            int partitions,
            long lagMs,
            List<MirrorFinding> findings,
            @Tag(0) Long offsetsAgeMs,
            @Tag(1) CutStatus cut,
            @Tag(2) StoredFailover failover,
            @Tag(3) LoginReport logins,
            @Tag(4) List<SourceAbility> abilities)
            implements ResponseBody {

        public CheckClusterMirrorResponse with(String otherMessage, List<MirrorFinding> otherFindings) {
            return new CheckClusterMirrorResponse(
                    errorCode,
                    otherMessage,
                    topics,
                    partitions,
                    lagMs,
                    otherFindings,
                    offsetsAgeMs,
                    cut,
                    failover,
                    logins,
                    abilities);
        }

        /** Replaces the findings of the previous report with those of this one, and adds the others. */
        public CheckClusterMirrorResponse withLogins(LoginReport report, List<MirrorFinding> others) {
            List<MirrorFinding> all = new ArrayList<>(findings);
            if (logins != null) {
                logins.findings()
                        .forEach(old -> all.removeIf(finding -> old.notice().equals(finding.notice())));
            }
            all.addAll(report.findings());
            all.addAll(others);
            return new CheckClusterMirrorResponse(
                    errorCode,
                    errorMessage,
                    topics,
                    partitions,
                    lagMs,
                    all,
                    offsetsAgeMs,
                    cut,
                    failover,
                    report,
                    abilities);
        }
    }

    /** @param ranges what remains to be compared with VerifyMirrorRecords */
    public record VerifyMirrorTopicsResponse(
            short errorCode, @Nullable String errorMessage, List<VerifyRange> ranges, List<MirrorFinding> findings)
            implements ResponseBody {}

    /**
     * The mirrored offsets of one destination partition.
     *
     * @param sourceStartOffset as last seen, or -1
     */
    public record VerifyRange(
            String topic,
            int partition,
            long startOffset,
            long endOffset,
            long sourceStartOffset,
            long sourceEndOffset,
            long sizeBytes) {}

    /**
     * Compares the first batches of [fromOffset, toOffset) on every replica with the source's.
     *
     * @param skippedReplicas brokers that an earlier response has reported
     * @param missing of the previous response
     * @param keysOnly compare no replica, and only look for source records that replace the missing ones
     * @param compacted compare as a compacted topic, whatever its cleanup policy is now
     */
    public record VerifyMirrorRecordsRequest(
            String mirror,
            String topic,
            int partition,
            long fromOffset,
            long toOffset,
            int maxBytes,
            List<Integer> skippedReplicas,
            List<MissingRecord> missing,
            boolean keysOnly,
            boolean compacted)
            implements MirrorRequest {}

    /**
     * @param firstOffset from where the source and all replicas were compared; one of them has deleted the requested offsets below it
     * @param nextOffset where the next request begins
     * @param bytes of the compared source batches
     * @param compactedBatches batches that compaction has changed or removed on one side
     * @param throttleMs how long the source's quota asks to wait
     * @param equalReplicas replicas that have no difference so far
     * @param sourceEndOffset the source's high watermark at this fetch, or -1
     * @param missing what no source record below {@code nextOffset} has replaced
     */
    public record VerifyMirrorRecordsResponse(
            short errorCode,
            @Nullable String errorMessage,
            long firstOffset,
            long nextOffset,
            long bytes,
            int compactedBatches,
            int throttleMs,
            int equalReplicas,
            List<ReplicaFinding> findings,
            long sourceEndOffset,
            List<MissingRecord> missing)
            implements ResponseBody {
        public static VerifyMirrorRecordsResponse failed(short errorCode, String errorMessage) {
            return new VerifyMirrorRecordsResponse(
                    errorCode, errorMessage, -1, -1, 0, 0, 0, 0, List.of(), -1, List.of());
        }
    }

    /** A source record of a compacted topic that a replica lacks. Compaction explains that only if a later record has the same key. */
    public record MissingRecord(int broker, long offset, int keyHash) {
        /** Whether this is instead something on a replica that the leader follows and judges itself. The client only sends it back. */
        public boolean isSuspect() {
            return broker < 0;
        }

        /** For a record that is still missing at the end of the source's log. */
        public ReplicaFinding asFinding() {
            return new ReplicaFinding(
                    broker,
                    true,
                    offset,
                    "the replica lacks this record, although no later record has replaced its key");
        }
    }

    /** @param differs false if the replica could not be compared from this offset on */
    public record ReplicaFinding(int broker, boolean differs, long offset, String text) {}

    /** Number of entries of one kind in the loss ledger. */
    public record MirrorLoss(
            String kind, long entries, @Tag(0) long acknowledged) {
        public long unacknowledged() {
            return Math.max(0, entries - acknowledged);
        }
    }

    /**
     * One sync: groups or configs.
     *
     * @param state PENDING before the first round, then OK, CONFIG_HELD or FAILED
     * @param errorMessage what the last round could not do, or null
     * @param lastSuccessAgoMs age of the last round without an error, -1 when there was none
     * @param notes sentences on what was left out or waits for an operator
     * @param details the notes as data; null for a drain and for hung disks
     */
    public record MirrorSync(
            String name,
            String state,
            @Nullable String errorMessage,
            long lastSuccessAgoMs,
            List<String> notes,
            @Tag(0) SyncNotes details) {
        /** The name of an entry that is no sync: its error names the hung disks of the destination. */
        public static final String HUNG_DISKS = "hung-disks";

        /** The name of an entry that is no sync: its notes tell what a drain is waiting for. */
        public static final String DRAIN = "drain";
    }

    /**
     * @param originPath ids of the clusters that the records came through, from where they are written to the immediate source; at least
     *     the latter, whatever lies behind it when known; empty when every partition is stopped
     */
    public record MirrorTopicDescription(
            String topic,
            Uuid topicId,
            @Nullable String desiredState,
            List<String> originPath,
            List<MirrorPartitionDescription> partitions) {}

    /**
     * Numbers that are not known are -1, never 0.
     *
     * @param sourceOffset the source's high watermark when measured
     * @param destinationOffset local log end
     * @param lag records behind, or -1
     * @param lagBytes estimate, or -1
     * @param lagMs since the mirror last had everything, or -1
     * @param measuredAgoMs age of sourceOffset, or -1
     * @param mirroredBytes bytes appended by the mirror since this broker started
     * @param retryAttempt attempts so far; -1 = permanent failure
     * @param leftOut null if the start position has left nothing out
     * @param error the current or the previous failure, or null; {@code errorMessage} has its text and that of the notes
     */
    public record MirrorPartitionDescription(
            int partition,
            @Nullable String state,
            long sourceStartOffset,
            long sourceOffset,
            long destinationStartOffset,
            long destinationOffset,
            long lag,
            long lagBytes,
            long lagMs,
            long measuredAgoMs,
            long mirroredBytes,
            int retryAttempt,
            @Nullable String errorMessage,
            @Tag(0) @Inline MirrorLeftOut leftOut,
            @Tag(1) Notice error,
            @Tag(2) List<Notice> notes) {
        public MirrorPartitionDescription withError(Notice other) {
            return new MirrorPartitionDescription(
                    partition,
                    state,
                    sourceStartOffset,
                    sourceOffset,
                    destinationStartOffset,
                    destinationOffset,
                    lag,
                    lagBytes,
                    lagMs,
                    measuredAgoMs,
                    mirroredBytes,
                    retryAttempt,
                    other.text(),
                    leftOut,
                    other,
                    notes);
        }
    }

    /**
     * The source offsets that a partition lacks because of its topic's start position.
     *
     * @param endOffset exclusive
     * @param compacted whether the topic is compacted, so that keys may be missing
     */
    public record MirrorLeftOut(String startPosition, long startOffset, long endOffset, boolean compacted) {}
}
