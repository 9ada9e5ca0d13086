package io.kagami.sim.source;

import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.sim.net.Network;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** A scripted source cluster on the simulated network. Scenarios change its fields directly; its brokers respond from them. */
public final class Source {
    private static final int JITTER_MS = 20;

    /** Caps on API versions, for new connections; -1 removes an API. */
    public final Map<ApiKeys, Integer> versionsMax = new EnumMap<>(ApiKeys.class);
    /** The finalized features that ApiVersions reports. */
    public final Map<String, Short> features = new TreeMap<>();
    /** Sees each request. It returns the response that replaces the true one, or null to send none. */
    public BiFunction<ApiMessage, ApiMessage, ApiMessage> intercept = (request, response) -> response;
    /** Sees each request with the address of its client. */
    public BiConsumer<InetAddress, ApiMessage> onRequest = (client, request) -> {};

    /** Whether the brokers close each new connection at once. */
    public boolean dropsConnections;
    /** Whether fetch sessions are refused and evicted at random. The full response that follows can hide a fault in the handling of idle partitions. */
    public boolean evictsSessions = true;

    /** The connections that have had a fetch session. */
    public int fetchConnections;
    /** The response to DescribeAcls. */
    public DescribeAclsResponseData acls = new DescribeAclsResponseData();

    public static final String CLUSTER_ID = "source-cluster";

    /** Null unless the cluster also accepts writes. */
    Target target;

    public final SourceQuotas clientQuotas = new SourceQuotas();
    public final Environment env;
    public final Map<Integer, SourceBroker> nodes = new TreeMap<>();
    private final World world;
    public final Map<String, Topic> topics = new TreeMap<>();
    /** Every topic there ever was, on any source of this world. */
    public final Map<Uuid, Topic> known;
    /** Overrides by topic. */
    public final Map<String, Map<String, String>> configs = new TreeMap<>();

    /** What topics without an override of theirs have. */
    public final Map<String, String> defaults = new TreeMap<>();

    /** The topics that the mirror may describe, but not read. */
    public final Set<String> unreadable = new HashSet<>();

    /** The topics for which Metadata returns this error, as if they were denied or did not exist. */
    public final Map<String, Errors> hidden = new TreeMap<>();

    public Errors configsError = Errors.NONE;
    public Errors metadataError = Errors.NONE;
    public final SourceGroups groups = new SourceGroups();
    public final SourceShareGroups shares = new SourceShareGroups(this);
    /** Null when it cannot have mirrors. */
    public Function<DescribeClusterMirrorsRequest, DescribeClusterMirrorsResponse> mirrors;

    public String clusterId = CLUSTER_ID;
    /** The topics.prefix of its mirror. It must be set before a topic is created. */
    public String prefix = "";
    /** Highest version of Fetch: by name and without epochs, by name, or by id. */
    public int fetchVersion = 17;
    /** Of answers with batches that are damaged on the way, in one bit. */
    public double flips;
    /** What a broker with lagging metadata tells. */
    public MetadataResponseData old;
    /** Of answers with a batch whose epoch no leader has. */
    public double lies;
    /** A quota: what every answer asks to wait. */
    public int throttleMs;

    /** Share of fetch responses that a quota leaves empty (KIP-219). */
    public double emptied;
    /** The error of Fetch and ListOffsets for partitions that would be served. */
    public Errors refused = Errors.NONE;
    /** A byte-rate quota over all fetches, or null. */
    public Quota quota;
    /** Null without a bandwidth limit. */
    public Uplink link;
    /** Ranges that a catch-up requested without knowing the batch before them. */
    public int rangesAhead;
    /** Fetches that wait less than this return no records, as reads from the remote store of Kafka 3.6 and 3.7 do. */
    public int remoteReadMs;
    /** Metadata reports leader epochs that are too low by this much, as before version 9 during a reassignment. */
    public int staleEpochs;
    /** The error of OffsetForLeaderEpoch; UNSUPPORTED_VERSION means that the API is not listed. */
    public Errors epochsError = Errors.NONE;
    /** Whether leaders name a preferred read replica instead of returning records. */
    public boolean redirects;
    /** Whether the list of all topics exceeds the client's limit. */
    public boolean tooLargeToList;
    /** The fetch sessions that the brokers hold. */
    public final Set<Integer> sessions = new HashSet<>();
    /** Fetches so far. */
    public int fetches;
    /** When {@link #dropsConnections} closed a connection. */
    public final List<Long> refusedAtMs = new ArrayList<>();

    public boolean impostor;
    public long impostorSinceMs;
    private final Map<String, Topic> aside = new TreeMap<>();
    /** Of holes in the offsets of what is produced, as an earlier compaction leaves them. */
    public double holes = 0.1;

    public static final class Topic {
        public final String name;
        public Uuid id;
        public long sinceMs;

        /** What a target shows; 0 for a replica on each broker. */
        public int replicas;

        public final List<SourceLog> partitions = new ArrayList<>();

        /** On the destination. */
        private final String copyName;

        Topic(String prefix, String name, Uuid id) {
            this.name = name;
            this.copyName = prefix + name;
            this.id = id;
        }
    }

    /** Starts the brokers, with the ids from 1. The destination's nodes must exist. */
    public Source(World world, int brokers) {
        this(world, brokers, new LinkedHashMap<>());
    }

    private Source(World world, int brokers, Map<Uuid, Topic> known) {
        this.known = known;
        this.world = world;
        this.env = new Environment(world);
        for (int id = 1; id <= brokers; id++) {
            nodes.put(id, new SourceBroker(this, id, world.newMachine("source " + id)));
        }
        links().forEach(each -> each.delay(0, JITTER_MS));
        startAll();
    }

    /** Starts a further source. The auditor finds its logs by their topic IDs. */
    public Source newCluster(String id) {
        Source other = new Source(world, nodes.size(), known);
        other.clusterId = id;
        return other;
    }

    public String bootstrapServers() {
        return nodes.values().stream()
                .map(node -> node.host() + ":" + SourceBroker.PORT)
                .collect(Collectors.joining(","));
    }

    /** Both directions between each broker and each node of the destination. */
    public List<Network.Link> links() {
        List<Network.Link> links = new ArrayList<>();
        for (SourceBroker broker : nodes.values()) {
            for (Node node : world.nodes()) {
                links.add(world.network()
                        .link(broker.machine().address(), node.machine().address()));
                links.add(world.network()
                        .link(node.machine().address(), broker.machine().address()));
            }
        }
        return links;
    }

    /** Replaces the random delays by a fixed round trip and two limits in MB/s. */
    public void longLink(int roundTripMs, double total, double perConnection) {
        links().forEach(each -> each.delay(roundTripMs / 2, 0));
        link = new Uplink(env, total, perConnection);
    }

    public void startAll() {
        nodes.values().forEach(SourceBroker::start);
    }

    public void stopAll() {
        nodes.values().forEach(SourceBroker::stop);
    }

    public void disconnectAll() {
        nodes.values().forEach(SourceBroker::disconnect);
    }

    public int openConnections() {
        return nodes.values().stream().mapToInt(SourceBroker::openConnections).sum();
    }

    /** The open connections that have carried a fetch. */
    public int openFetchConnections() {
        return nodes.values().stream()
                .mapToInt(SourceBroker::openFetchConnections)
                .sum();
    }

    public List<SourceLog> logs(String topic) {
        return topics.get(topic).partitions;
    }

    public SourceLog log(String topic, int partition) {
        return logs(topic).get(partition);
    }

    public void produce(SourceLog log, int batches) {
        for (int i = 0; i < batches; i++) {
            produce(log);
        }
    }

    /** Advertises the APIs of a service that may rebuild batches and hide aborted records. The logs stay those of Kafka. */
    public void poseAsOtherImplementation() {
        versionsMax.putAll(Map.of(ApiKeys.WRITE_TXN_MARKERS, -1, ApiKeys.DESCRIBE_PRODUCERS, -1, ApiKeys.END_TXN, 3));
    }

    public Topic create(String name, int partitions) {
        return create(name, partitions, env.uuid());
    }

    public Topic create(String name, int partitions, Uuid id) {
        Topic topic = new Topic(prefix, name, id);
        for (int p = 0; p < partitions; p++) {
            addPartition(name, topic);
        }
        topics.put(name, topic);
        topic.sinceMs = env.nowMs();
        known.put(id, topic);
        old = null; // stale metadata is stale on leaders only
        return topic;
    }

    /** Deletes a topic with its configs and offsets. */
    public void delete(String name) {
        env.note(name + " is deleted");
        topics.remove(name);
        configs.remove(name);
        groups.deleteOffsets(name);
        shares.deleteOffsets(name);
    }

    public void addPartition(String name, Topic topic) {
        old = null; // as in create
        String partition = name + "-" + topic.partitions.size();
        topic.partitions.add(
                new SourceLog(env, partition, 1 + env.random.nextInt(nodes.size()), env.random.nextInt(5)));
    }

    /** The throttle time of an empty response that replaces one with so many record bytes; 0 if they pass. */
    public int overQuotaMs(int bytes) {
        return quota == null ? 0 : quota.charge(bytes, env.nowMs());
    }

    public Errors refusal(Errors leaderError) {
        return leaderError == Errors.NONE ? refused : leaderError;
    }

    public SourceLog randomLog() {
        List<SourceLog> all = new ArrayList<>();
        topics.values().forEach(topic -> all.addAll(topic.partitions));
        return all.get(env.random.nextInt(all.size()));
    }

    public void produce(SourceLog log) {
        log.append(holes);
    }

    /** A replica without the newest batches becomes leader; what it lacks is gone. Returns the first offset that is. */
    public long electUnclean(SourceLog log) {
        if (nodes.values().stream().noneMatch(SourceBroker::running)) {
            return log.end;
        }
        long cut = log.loseTail(1 + env.random.nextInt(4));
        elect(log);
        if (env.chance(0.7)) {
            produce(log);
        }
        return cut;
    }

    public void elect(SourceLog log) {
        old = metadata(null);
        List<Integer> up = new ArrayList<>(nodes.keySet());
        up.removeIf(id -> !nodes.get(id).running());
        if (!up.isEmpty()) {
            log.lead(up.get(env.random.nextInt(up.size())), 1 + (env.chance(0.1) ? env.random.nextInt(40) : 0));
        }
    }

    /** @param names null for all topics */
    public MetadataResponseData metadata(Collection<String> names) {
        MetadataResponseData body =
                new MetadataResponseData().setClusterId(clusterId).setControllerId(1);
        nodes.forEach((id, node) -> body.brokers()
                .add(new MetadataResponseData.MetadataResponseBroker()
                        .setNodeId(id)
                        .setHost(node.host())
                        .setPort(SourceBroker.PORT)));
        for (String name : names == null ? topics.keySet() : new TreeSet<>(names)) {
            Topic topic = topics.get(name);
            var row = new MetadataResponseData.MetadataResponseTopic()
                    .setName(name)
                    .setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
            if (hidden.containsKey(name)) {
                if (names == null) {
                    continue;
                }
                row.setErrorCode(hidden.get(name).code());
            } else if (topic != null) {
                row.setTopicId(topic.id)
                        .setIsInternal(name.equals(Transactions.OFFSETS) || name.equals(Transactions.STATES))
                        .setErrorCode(metadataError.code());
                for (SourceLog log : topic.partitions) {
                    row.partitions()
                            .add(new MetadataResponseData.MetadataResponsePartition()
                                    .setPartitionIndex(row.partitions().size())
                                    .setLeaderId(log.leader)
                                    .setLeaderEpoch(log.epoch - staleEpochs));
                }
            }
            body.topics().add(row);
        }
        return body;
    }

    /** Another cluster answers at the same addresses, with topics of the same names and ids; or it is gone again. */
    public void impostor(boolean there) {
        if (impostor == there) {
            return;
        }
        impostor = there;
        disconnectAll();
        impostorSinceMs = env.nowMs();
        old = null;
        if (!there) {
            topics.clear();
            topics.putAll(aside);
            clusterId = CLUSTER_ID;
            return;
        }
        aside.clear();
        aside.putAll(topics);
        clusterId = "another-cluster";
        aside.forEach((name, topic) -> {
            Topic other = new Topic(prefix, name, topic.id);
            for (SourceLog log : topic.partitions) {
                SourceLog twin = new SourceLog(env, "impostor", log.leader, log.epoch);
                while (twin.end <= log.end) {
                    twin.append(0);
                }
                other.partitions.add(twin);
            }
            topics.put(name, other);
        });
    }

    /** The logs that a destination partition may copy: by id, or those of every topic with its name if the source has shown no id. */
    public List<SourceLog> origins(String name, Uuid id, int partition) {
        return known.values().stream()
                .filter(topic -> Uuid.ZERO_UUID.equals(id) ? topic.copyName.equals(name) : topic.id.equals(id))
                .filter(topic -> partition < topic.partitions.size())
                .map(topic -> topic.partitions.get(partition))
                .toList();
    }
}
