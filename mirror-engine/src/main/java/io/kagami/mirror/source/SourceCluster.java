package io.kagami.mirror.source;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.TopicPrefix;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.loop.Batcher;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Pending;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.client.AnswerLost;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.ClusterMetadata.PartitionInfo;
import io.kagami.protocol.client.ClusterUnreachable;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.client.UnusableListing;
import io.kagami.protocol.client.admin.AdminDriver;
import io.kagami.protocol.client.admin.AdminDriver.Job;
import io.kagami.protocol.client.admin.Call;
import io.kagami.protocol.client.admin.Endpoint;
import io.kagami.protocol.client.admin.OffsetCalls;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.use.StreamsTopics;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mirror's source, or with {@link #asTarget} the target of its pushes: its pinned cluster id, its partition leaders, and whether it is reachable.
 * Used on the mirror's loop only, where its futures complete too.
 */
public final class SourceCluster {
    private static final Logger LOG = LoggerFactory.getLogger(SourceCluster.class);
    private static final String SOURCE = "source";
    private static final String TARGET = "target";
    private static final long REGRESSION_MS = 30_000;
    private static final long SHARED_METADATA_INTERVAL_MS = 100;
    /** The last Fetch version in which a leader cannot redirect a consumer to a follower (KIP-392). */
    private static final int LEADER_ONLY_FETCH = 10;

    private final MirrorContext mirror;
    /** Empty unless the mirror has started frozen. See {@link #asTarget}. */
    private final Optional<SourceCluster> target;

    /** Null unless this instance is the separate target of that one. */
    private final SourceCluster owner;

    /** What messages call the cluster. */
    private final String side;

    /** The same cluster under its other name. */
    private final SourceCluster otherSide;

    private final Shared shared;
    private final AdminDriver driver;
    private final ListingConnections listings;

    /** What both sides have in common. */
    private static final class Shared {
        private final Map<String, Topic> topics = new HashMap<>();
        private final Map<String, Map<Integer, EpochRegression>> epochRegression = new HashMap<>();
        private final SourceFaults faults = new SourceFaults();
        private final Consumer<String> onWrongCluster;
        private final ProbeQueue probes;
        private final OffsetLookup offsets;
        private final SourceMirrors mirrors;
        private final SourceIdentity identity;
        private final Batcher<Pending<Collection<String>, ClusterMetadata>> lookups;

        private SourceShares shares;
        private ClusterClient client;

        /** Null for a mirror that is only planned. */
        private UndoClients undoClients;

        private Set<String> mirrorMakerAliases = Set.of();
        private boolean reliableEpochs = true;
        private boolean redirects;
        private boolean groupConfigs;
        private List<String> listedChangelogs;
        private String pinned;
        private String wrongClusterId;
        private long unreachableSinceMs = -1;
        private Throwable unreachableWhy;
        /** Whether the source's address leads to the destination cluster. */
        private boolean itself;

        private long respondedAtMs = -1;

        Shared(MirrorContext mirror, SourceCluster source, Consumer<String> onWrongCluster) {
            this.onWrongCluster = onWrongCluster;
            this.probes = new ProbeQueue(mirror, source);
            this.offsets = new OffsetLookup(mirror, source);
            this.mirrors = new SourceMirrors(mirror, source);
            this.identity = new SourceIdentity(mirror, source);
            this.lookups = Batcher.paced(
                    mirror.executor(), () -> mirror.options().pauseMs(SHARED_METADATA_INTERVAL_MS), source::lookUp);
        }
    }

    /** A partition's leader and leader epoch; each is -1 if unknown. */
    public record Leader(int node, int epoch) {
        static final Leader NONE = new Leader(-1, -1);
    }

    /** @param replicas 0 unless the last response has shown the topic */
    private record Topic(Uuid id, Map<Integer, Leader> leaders, int replicas) {}

    /** A leader epoch below the known one, and since when metadata has reported only lower ones. */
    private record EpochRegression(Leader reported, long sinceMs) {}

    /** @param onWrongCluster runs once, with the id, when the source turns out to be another cluster than the pinned one */
    public SourceCluster(MirrorContext mirror, ClusterClient client, String pinned, Consumer<String> onWrongCluster) {
        this(mirror, client, pinned, onWrongCluster, null);
    }

    private SourceCluster(
            MirrorContext mirror,
            ClusterClient client,
            String pinned,
            Consumer<String> onWrongCluster,
            SourceCluster owner) {
        this.mirror = mirror;
        this.owner = owner;
        this.side = SOURCE;
        this.target = isFrozen()
                ? Optional.of(new SourceCluster(mirror, client, pinned, other -> {}, this))
                : Optional.empty();
        this.driver = new AdminDriver(new LoopBrokers(), mirror.executor()::post);
        this.listings = new ListingConnections(mirror, this);
        this.shared = new Shared(mirror, this, onWrongCluster);
        shared.client = unlessFrozen(() -> client);
        shared.pinned = pinned != null ? pinned : mirror.config().expectedClusterId();
        this.otherSide = new SourceCluster(this);
    }

    private SourceCluster(SourceCluster source) {
        this.mirror = source.mirror;
        this.owner = source.owner;
        this.side = TARGET;
        this.target = source.target;
        this.driver = new AdminDriver(new LoopBrokers(), mirror.executor()::post);
        this.listings = new ListingConnections(mirror, this);
        this.shared = source.shared;
        this.otherSide = source;
    }

    private boolean isFrozen() {
        return owner == null && mirror.isFrozen();
    }

    private ClusterClient unlessFrozen(Supplier<ClusterClient> connecting) {
        return isFrozen() ? new DisabledClient("this cluster is frozen") : connecting.get();
    }

    /** The same cluster as the target of a push. On a frozen cluster only the result can connect, so no other feature reaches the source. */
    public SourceCluster asTarget() {
        return target.orElse(this).as(TARGET);
    }

    /** The reverse of {@link #asTarget}, except that the result can still connect on a frozen cluster. */
    public SourceCluster asSource() {
        return as(SOURCE);
    }

    /** An undo pushes to the topic's source. */
    SourceCluster forTopic(String topic) {
        return mirror.isStoppedByUndo(topic) ? asSource() : this;
    }

    private SourceCluster as(String wanted) {
        return side.equals(wanted) ? this : otherSide;
    }

    /** "source" or "target". Every message of a class that a push uses too must name the cluster by this. */
    public String side() {
        return side;
    }

    /**
     * Replaces the client. Requests in flight fail and are retried, as after a disconnect.
     *
     * @param expected the cluster id to pin, or null
     */
    public void reconnect(Supplier<ClusterClient> fresh, String expected) {
        target.ifPresent(separate -> separate.reconnect(fresh, expected));
        ClusterClient old = shared.client;
        shared.client = unlessFrozen(fresh);
        shared.faults.forgetBrokers();
        shared.wrongClusterId = null;
        if (expected != null) {
            shared.pinned = expected;
        }
        old.close();
        closeUndoClients();
    }

    /** Requests the named topics, or all for null. It succeeds only after the cluster id is pinned and verified. */
    public CompletableFuture<ClusterMetadata> metadata(Collection<String> names) {
        return onThisSide(requestMetadata(names));
    }

    @SuppressWarnings("ReferenceEquality") // a changed config replaces the client
    private CompletableFuture<ClusterMetadata> requestMetadata(Collection<String> names) {
        ClusterClient used = shared.client;
        return Stages.branch(
                mirror.flow().on(used.metadata(names)), metadata -> accept(metadata, names == null), failure -> {
                    if (used != shared.client) {
                        return requestMetadata(names);
                    }
                    if (shared.pinned == null && failure instanceof ClusterUnreachable all && all.reachesOwnCluster()) {
                        throw refuseItself();
                    }
                    if (!(failure instanceof UnusableListing)) {
                        unreachable(failure);
                    }
                    return failedFuture(failure);
                });
    }

    /** As {@link #metadata} for named topics, in a request that other callers share. The response can therefore have more topics. */
    public CompletableFuture<ClusterMetadata> sharedMetadata(Collection<String> names) {
        return onThisSide(Pending.enqueue(names, shared.lookups::add));
    }

    /** As {@link #sharedMetadata}, for a caller that continues with the last metadata after a failure. */
    public CompletableFuture<Void> refresh(String topic) {
        return sharedMetadata(List.of(topic)).handle((metadata, reportedByState) -> null);
    }

    private void lookUp(List<Pending<Collection<String>, ClusterMetadata>> batch) {
        Set<String> names = new TreeSet<>();
        Pending.requests(batch).forEach(names::addAll);
        Pending.serve(batch, requestMetadata(names), (metadata, requested) -> metadata);
    }

    /** An operator who gets the failure from a command would otherwise take it for the destination's. */
    private <T> CompletableFuture<T> onThisSide(CompletableFuture<T> request) {
        return request.exceptionallyCompose(
                failure -> failedFuture(Causes.of(failure) instanceof ClusterUnreachable all ? all.on(side) : failure));
    }

    /**
     * Lists all topics, then requests the expected ones that are absent by name. A listing omits topics that the principal may not describe, and only a
     * request by name tells those from deleted ones.
     */
    public CompletableFuture<ClusterMetadata> allTopics(Collection<String> expected) {
        return metadata(null).thenCompose(listed -> {
            List<String> absent = expected.stream()
                    .filter(name -> !listed.topics().containsKey(name))
                    .distinct()
                    .toList();
            return absent.isEmpty()
                    ? completedFuture(listed)
                    : metadata(absent).thenApply(named -> {
                        Map<String, ClusterMetadata.Topic> all = new TreeMap<>(named.topics());
                        all.putAll(listed.topics());
                        return new ClusterMetadata(
                                listed.clusterId(),
                                listed.controllerId(),
                                listed.nodes(),
                                all,
                                listed.reliableEpochs());
                    });
        });
    }

    /** Requests the topics that the words of a command can mean. All topics are listed only if a word is a pattern. */
    public CompletableFuture<ClusterMetadata> topicsFor(List<String> words) {
        List<String> names = words.stream()
                .filter(word -> TopicSelector.plainName(word) && !word.equals(TopicSelector.ALL))
                .toList();
        return names.size() == words.size() ? metadata(names) : allTopics(names);
    }

    /** The topics of a response that exist and are not internal. */
    public static Set<String> userTopics(ClusterMetadata metadata) {
        return metadata.topics().values().stream()
                .filter(topic -> topic.errorCode() != Errors.UNKNOWN_TOPIC_OR_PARTITION.code() && !topic.internal())
                .map(ClusterMetadata.Topic::name)
                .collect(Collectors.toSet());
    }

    /** A change of the connection settings replaces it, so it must not be kept. */
    public ClusterClient client() {
        return shared.client;
    }

    /** @param connect takes an undo's sealed credentials */
    public void connectUndosWith(Function<Map<String, String>, ClusterClient> connect) {
        shared.undoClients = new UndoClients(mirror, connect);
        target.ifPresent(separate -> separate.connectUndosWith(connect));
    }

    /** As {@link #client()}, but with an undo's credentials if there are any. It reaches the brokers that the mirror's own client has verified. */
    ClusterClient client(Map<String, String> credentials) {
        if (credentials.isEmpty()) {
            return shared.client;
        }
        ClusterClient other = shared.undoClients.of(credentials);
        other.learn(nodes());
        return other;
    }

    Map<String, String> credentialsFor(String topic) {
        return UndoClients.credentialsFor(mirror, topic);
    }

    private void closeUndoClients() {
        if (shared.undoClients != null) {
            shared.undoClients.closeAll();
        }
    }

    public SourceFaults faults() {
        return shared.faults;
    }

    /** Records whether a connection to the broker could be made. */
    @SuppressWarnings("ReferenceEquality") // a changed config replaces the client
    private <T> CompletableFuture<T> onBroker(int node, CompletionStage<T> stage) {
        ClusterClient used = shared.client;
        return mirror.flow().on(stage).whenComplete((value, failure) -> {
            if (failure == null) {
                shared.faults.connected(node);
            } else if (used == shared.client
                    && failure instanceof ConnectionClosed
                    && !(failure instanceof AnswerLost)) {
                shared.faults.connectFailed(
                        node, Texts.reason(failure), mirror.executor().elapsedMs());
            }
        });
    }

    /** @param listing whether the response has all topics */
    private CompletableFuture<ClusterMetadata> accept(ClusterMetadata metadata, boolean listing) {
        String id = metadata.clusterId();
        if (id != null && id.equals(mirror.cluster().clusterId())) {
            throw refuseItself();
        }
        reachable();
        if (id != null && shared.pinned == null) {
            // The id must be durable before the response is used.
            return mirror.flow()
                    .on(mirror.cluster().pinSource(mirror.name(), id))
                    .thenCompose(done -> {
                        shared.pinned = id;
                        LOG.atInfo()
                                .addKeyValue("mirror", mirror.name())
                                .addKeyValue("sourceClusterId", id)
                                .log("Pinned the mirror's cluster");
                        return accept(metadata, listing);
                    });
        }
        if (!trusted(id)) {
            throw new IllegalStateException(wrongCluster().text());
        }
        shared.reliableEpochs = metadata.reliableEpochs();
        metadata.topics().values().forEach(this::learn);
        if (owner != null && !owner.isFrozen()) {
            // After a handover, the mirror must know the topic that the push has created.
            metadata.topics().values().forEach(owner::learn);
        }
        if (listing) {
            onListing(metadata);
        }
        return completedFuture(metadata);
    }

    /** The changelog topics in the last listing of all topics; empty if there has been no listing. */
    public Optional<List<String>> listedChangelogs() {
        return Optional.ofNullable(shared.listedChangelogs);
    }

    /** The aliases of other clusters in the last listing of all topics. Only a mirror with a prefix needs them. */
    Set<String> mirrorMakerAliases() {
        return shared.mirrorMakerAliases;
    }

    private void onListing(ClusterMetadata all) {
        if (!prefix().isEmpty()) {
            shared.mirrorMakerAliases = MirrorMakerCopies.aliasesIn(
                    all.topics().keySet().stream().map(prefix()::strip).toList());
        }
        shared.listedChangelogs = all.topics().keySet().stream()
                .filter(StreamsTopics::isChangelog)
                .toList();

        shared.topics.keySet().stream()
                .filter(name -> !all.topics().containsKey(name))
                .toList()
                .forEach(this::forget);
    }

    /** Drops the source's metadata of a topic, unless the destination has one with that name. */
    public void forget(String topic) {
        if (mirror.cluster().topic(topic).isEmpty()) {
            shared.topics.remove(topic);
            shared.epochRegression.remove(topic);
        }
    }

    private void learn(ClusterMetadata.Topic topic) {
        shared.faults.onResponse(AclOperation.DESCRIBE, topic.name(), topic.errorCode());
        if (topic.errorCode() != 0) {
            shared.topics.computeIfPresent(topic.name(), (name, last) -> new Topic(last.id(), last.leaders(), 0));
            return;
        }
        Topic before = shared.topics.get(topic.name());
        boolean same = before != null && before.id().equals(topic.topicId());
        Map<Integer, Leader> leaders = new HashMap<>();
        for (PartitionInfo info : topic.partitions()) {
            Leader known = same ? before.leaders().get(info.partition()) : null;
            Leader reported = new Leader(info.leader(), info.leaderEpoch());
            // Lower epochs come from a broker with stale metadata, and are ignored.
            boolean lags = known != null && reported.epoch() >= 0 && reported.epoch() < known.epoch();
            leaders.put(info.partition(), lags ? known : reported);
            Map<Integer, EpochRegression> lower =
                    shared.epochRegression.computeIfAbsent(topic.name(), name -> new HashMap<>());
            if (lags) {
                lower.merge(
                        info.partition(),
                        new EpochRegression(reported, mirror.executor().elapsedMs()),
                        (first, now) -> new EpochRegression(now.reported(), first.sinceMs()));
            } else {
                lower.remove(info.partition());
            }
        }
        shared.topics.put(topic.name(), new Topic(topic.topicId(), leaders, topic.replicas()));
    }

    /** Checks a reported cluster id against the pinned one. Null passes. */
    public boolean trusted(String clusterId) {
        if (shared.wrongClusterId != null) {
            return false;
        }
        if (clusterId == null || shared.pinned == null || clusterId.equals(shared.pinned)) {
            return true;
        }
        shared.wrongClusterId = clusterId;
        LOG.atError()
                .addKeyValue("mirror", mirror.name())
                .addKeyValue("pinned", shared.pinned)
                .addKeyValue("found", clusterId)
                .log("The cluster ID does not match the pinned ID; the mirror is halted");
        shared.onWrongCluster.accept(clusterId);
        return false;
    }

    /** Repeats the cluster id check after it has failed. */
    public CompletableFuture<Void> recheckClusterId() {
        asTarget().shared.wrongClusterId = null;
        shared.wrongClusterId = null;
        return metadata(List.of()).thenApply(metadata -> null);
    }

    public boolean isWrongCluster() {
        return shared.wrongClusterId != null;
    }

    public Notice wrongCluster() {
        return StatusCode.WRONG_CLUSTER.of("clusterId", shared.wrongClusterId, "pinnedId", shared.pinned);
    }

    /** Another node has pinned the source. */
    public void onPinned(String clusterId) {
        target.ifPresent(separate -> separate.onPinned(clusterId));
        if (shared.pinned == null) {
            shared.pinned = clusterId;
        }
    }

    public String pinned() {
        return shared.pinned;
    }

    public Leader leader(String topic, int partition) {
        Topic known = shared.topics.get(topic);
        return known == null ? Leader.NONE : known.leaders().getOrDefault(partition, Leader.NONE);
    }

    /** The leader epoch to send in requests and to bound batches by: the known one, or -1 if this source's metadata can be stale. */
    public int fencingEpoch(int knownEpoch) {
        return shared.reliableEpochs ? knownEpoch : -1;
    }

    public int fencingEpoch(String topic, int partition) {
        return fencingEpoch(leader(topic, partition).epoch());
    }

    int fencingEpoch(TopicPartition partition) {
        return fencingEpoch(partition.topic(), partition.partition());
    }

    /** A leader named a preferred read replica instead of returning records. Only a leader knows the current end offset, so it is not followed. */
    public void onRedirect() {
        shared.redirects = true;
    }

    public boolean redirects() {
        return shared.redirects;
    }

    /** Group configs came with version 1 of ConsumerGroupHeartbeat, in Kafka 4.0. */
    void onGroupCoordinator(Connection connection) {
        shared.groupConfigs =
                connection.version(ApiKeys.CONSUMER_GROUP_HEARTBEAT.id).orElse(0) >= 1;
    }

    /** False until offsets have been read. A broker without group configs logs an error for each request for them. */
    public boolean hasGroupConfigs() {
        return shared.groupConfigs;
    }

    public int fetchVersionMax() {
        return shared.redirects ? LEADER_ONLY_FETCH : Short.MAX_VALUE;
    }

    /** A topic without an id can be fetched only by name. */
    int fetchVersionMax(SourceKey key) {
        return key.topicId().equals(Uuid.ZERO_UUID)
                ? Math.min(fetchVersionMax(), FetchRequests.BY_ID - 1)
                : fetchVersionMax();
    }

    public OffsetLookup offsets() {
        return shared.offsets;
    }

    public SourceShares shares() {
        if (shared.shares == null) {
            shared.shares = new SourceShares(mirror, new TargetClient(mirror.flow(), asSource()));
        }
        return shared.shares;
    }

    public TopicPrefix prefix() {
        return mirror.config().prefix();
    }

    public SourceIdentity identity() {
        return shared.identity;
    }

    public SourceMirrors mirrors() {
        return shared.mirrors;
    }

    public ProbeQueue probes() {
        return shared.probes;
    }

    /** Frees a slot in the broker's fetch session cache. If that fails, the broker evicts the session when it needs the slot. */
    public void closeFetchSession(int node, int sessionId) {
        // Not continued on the loop, which may have ended by then.
        shared.client.send(node, FetchRequests.closing(sessionId)).thenAccept(Reply::close);
    }

    /** The partition count in the last metadata; 0 if the topic is unknown. */
    public int partitions(String topic) {
        return knows(topic) ? shared.topics.get(topic).leaders().size() : 0;
    }

    /** The replication factor in the last metadata; 0 if that has not shown the topic. */
    public int replicas(String topic) {
        return knows(topic) ? shared.topics.get(topic).replicas() : 0;
    }

    /** Time since the last response of any broker, or {@link Long#MAX_VALUE} before the first. */
    public long silentMs() {
        return shared.respondedAtMs < 0 ? Long.MAX_VALUE : mirror.executor().elapsedMs() - shared.respondedAtMs;
    }

    Set<String> knownTopics() {
        return shared.topics.keySet();
    }

    public boolean knows(String topic) {
        return shared.topics.containsKey(topic);
    }

    /** False if the topic id shows that the topic was recreated. */
    public boolean same(SourceKey partition) {
        Uuid now = topicId(partition.topic());
        return now.equals(Uuid.ZERO_UUID)
                || partition.topicId().equals(Uuid.ZERO_UUID)
                || now.equals(partition.topicId());
    }

    public Uuid topicId(String topic) {
        Topic known = shared.topics.get(topic);
        return known == null ? Uuid.ZERO_UUID : known.id();
    }

    /** Adds the addresses of new leaders from a fetch response (KIP-951). */
    public void learn(Collection<NodeEndpoint> endpoints) {
        if (!endpoints.isEmpty()) {
            shared.client.learn(endpoints.stream()
                    .map(each -> new Node(each.nodeId(), each.host(), each.port()))
                    .toList());
        }
    }

    /**
     * Returns an error if a lower leader epoch has persisted too long to be stale metadata, and accepts that epoch. Call this only for a partition that its
     * leader does not serve.
     */
    public Optional<Notice> epochRegression(String topic, int partition) {
        EpochRegression lower =
                shared.epochRegression.getOrDefault(topic, Map.of()).get(partition);
        if (lower == null || mirror.executor().elapsedMs() - lower.sinceMs() < REGRESSION_MS) {
            return Optional.empty();
        }
        int before = leader(topic, partition).epoch();
        shared.topics.get(topic).leaders().put(partition, lower.reported());
        shared.epochRegression.get(topic).remove(partition);
        return Optional.of(StatusCode.EPOCH_DECREASED.of(
                "previous", before, "epoch", lower.reported().epoch()));
    }

    /** Applies the current leader from a fetch response. Returns false if it is not newer or cannot be used. */
    public boolean hint(String topic, int partition, int node, int epoch) {
        Topic known = shared.topics.get(topic);
        Leader now = leader(topic, partition);
        if (known == null || node < 0 || epoch <= now.epoch()) {
            return false;
        }
        if (!shared.client.knows(node)) {
            return false; // its address requires a metadata request
        }
        known.leaders().put(partition, new Leader(node, epoch));
        return true;
    }

    ListingConnections listings() {
        return listings;
    }

    AdminDriver driver() {
        return driver;
    }

    /** Sends the job to the leaders of the last metadata. */
    <V> CompletableFuture<?> toLeaders(Collection<TopicPartition> partitions, Job<TopicPartition, V> job) {
        return driver.toLeaders(
                partitions,
                partition -> leader(partition.topic(), partition.partition()).node(),
                job);
    }

    Call<Map<TopicPartition, Result<Long>>> listOffsets(Collection<TopicPartition> partitions, OffsetQuery query) {
        return OffsetCalls.list(partitions, query, this::fencingEpoch);
    }

    /** Uses the current client for each request, and completes its futures on the loop. */
    private final class LoopBrokers implements AdminDriver.Brokers {
        @Override
        public Endpoint broker(int id) {
            return (request, versionMax) -> send(id, request, versionMax);
        }

        @Override
        public Endpoint anyBroker() {
            return (request, versionMax) ->
                    onAnyBroker(Endpoint.anyOf(shared.client).send(request, versionMax));
        }

        @Override
        public CompletableFuture<Node> coordinator(String group) {
            return SourceCluster.this.coordinator(group);
        }
    }

    CompletableFuture<Node> coordinator(String group) {
        return coordinator((byte) 0, group);
    }

    CompletableFuture<Node> coordinator(byte keyType, String key) {
        return mirror.flow().on(shared.client.coordinator(keyType, key));
    }

    <R> CompletableFuture<R> send(int node, Call<R> call) {
        return onBroker(node, call.sendTo(Endpoint.of(shared.client, node)));
    }

    CompletableFuture<Reply> send(int node, ApiMessage request, int versionMax) {
        return onBroker(node, shared.client.send(node, request, versionMax));
    }

    <R> CompletableFuture<R> sendToAny(Call<R> call) {
        return onAnyBroker(call.sendTo(Endpoint.anyOf(shared.client)));
    }

    CompletableFuture<Reply> sendToAny(ApiMessage request) {
        return onAnyBroker(shared.client.sendToAny(request));
    }

    private <T> CompletableFuture<T> onAnyBroker(CompletionStage<T> stage) {
        return onThisSide(mirror.flow().on(stage));
    }

    public CompletableFuture<Connection> connect(int node) {
        return onBroker(node, shared.client.connect(node));
    }

    /** Brokers that the last metadata named. */
    Collection<Node> nodes() {
        ClusterMetadata last = shared.client.lastMetadata();
        return last == null || isWrongCluster()
                ? List.of()
                : List.copyOf(last.nodes().values());
    }

    public void reachable() {
        shared.itself = false;
        shared.respondedAtMs = mirror.executor().elapsedMs();
        if (shared.unreachableSinceMs >= 0) {
            LOG.atInfo().addKeyValue("mirror", mirror.name()).log("The connection to the mirror's cluster is restored");
            shared.faults.forgetBrokers();
        }
        shared.unreachableSinceMs = -1;
        shared.unreachableWhy = null;
    }

    void unreachable(Throwable why) {
        shared.itself = false;
        if (shared.unreachableSinceMs < 0 && !isFrozen()) {
            shared.unreachableSinceMs = mirror.executor().nowMs();
            LOG.atWarn()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("reason", Texts.reason(why))
                    .log("No connection to the mirror's cluster; retrying");
        }
        shared.unreachableWhy = why;
    }

    private Refused refuseItself() {
        if (!shared.itself) {
            LOG.atError().addKeyValue("mirror", mirror.name()).log(itself().text());
        }
        shared.itself = true;
        return new Refused(Errors.INVALID_REQUEST.code(), itself().text());
    }

    private Notice itself() {
        return StatusCode.SOURCE_IS_DESTINATION.of("clusterId", mirror.cluster().clusterId());
    }

    public boolean isReachable() {
        return shared.unreachableSinceMs < 0 && !shared.itself && !isFrozen();
    }

    /** The state of the connection. */
    public Notice state() {
        if (isFrozen()) {
            return mirror.frozen().orElseThrow();
        }
        if (shared.wrongClusterId != null) {
            return wrongCluster();
        }
        if (shared.itself) {
            return itself();
        }
        if (shared.unreachableSinceMs >= 0) {
            Instant since = Instant.ofEpochSecond(shared.unreachableSinceMs / 1000);
            return shared.unreachableWhy instanceof ClusterUnreachable all
                    ? StatusCode.SOURCE_UNREACHABLE
                            .of("since", since, "reason", all.faults())
                            .with("advice", all.remedy())
                            .with("reaches", all.reachesOwnCluster() ? "destination" : null)
                    : StatusCode.SOURCE_UNREACHABLE.of("since", since, "reason", Texts.reason(shared.unreachableWhy));
        }
        return (shared.respondedAtMs < 0 ? StatusCode.CONNECTING : StatusCode.CONNECTED).of();
    }

    /** What limits mirroring although the source is connected. */
    public List<Notice> notes() {
        List<Notice> notes = new ArrayList<>();
        if (shared.redirects) {
            notes.add(StatusCode.LEADER_ONLY_FETCH.of("version", LEADER_ONLY_FETCH));
        }
        notes.addAll(shared.faults.brokerNotes(
                nodes().stream().map(Node::id).collect(Collectors.toSet()),
                mirror.executor().elapsedMs()));
        String servers = String.join(",", mirror.config().bootstrapServers());
        shared.faults.aclNotes(mirror::covers, prefix()).forEach(note -> notes.add(note.with("source", servers)));
        return state().is(StatusCode.CONNECTED) ? notes : List.of();
    }

    public void close() {
        target.ifPresent(SourceCluster::close);
        shared.client.close();
        closeUndoClients();
    }

    Flow flow() {
        return mirror.flow();
    }
}
