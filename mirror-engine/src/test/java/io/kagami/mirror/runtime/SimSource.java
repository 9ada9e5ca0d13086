package io.kagami.mirror.runtime;

import io.kagami.mirror.runtime.SimSourceLog.Batch;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.ClusterMetadata.PartitionInfo;
import io.kagami.protocol.client.Node;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** A scripted source cluster: what its logs hold, who leads, who is up, and what it tells wrongly. */
final class SimSource {
    /** The response to DescribeAcls. */
    ApiVersionsResponseData versions = new ApiVersionsResponseData();

    DescribeAclsResponseData acls = new DescribeAclsResponseData();

    static final String CLUSTER_ID = "source-cluster";

    final Sim sim;
    final Map<Integer, Node> nodes = new TreeMap<>();
    final Set<Integer> down = new HashSet<>();
    final Map<String, SimTopic> topics = new TreeMap<>();
    /** Every topic there ever was. */
    final Map<Uuid, SimTopic> known = new HashMap<>();
    /** Overrides by topic. */
    final Map<String, Map<String, String>> configs = new TreeMap<>();

    /** What topics without an override of theirs have. */
    final Map<String, String> defaults = new TreeMap<>();

    Errors configsError = Errors.NONE;
    Errors metadataError = Errors.NONE;
    final SimSourceGroups groups = new SimSourceGroups();
    /** Null when it cannot have mirrors. */
    Function<DescribeClusterMirrorsRequest, DescribeClusterMirrorsResponse> mirrors;

    String clusterId = CLUSTER_ID;
    /** Highest version of Fetch: by name and without epochs, by name, or by id. */
    int fetchVersion = 17;
    /** Largest answer that a client takes. */
    int frameBytesMax = Integer.MAX_VALUE;
    /** Of answers with batches that are damaged on the way, in one bit. */
    double flips;
    /** What a broker with lagging metadata tells. */
    ClusterMetadata old;
    /** Of answers with a batch whose epoch no leader has. */
    double lies;
    /** A quota: what every answer asks to wait. */
    int throttleMs;

    /** Share of fetch responses that a quota leaves empty (KIP-219). */
    double emptied;
    /** The error of Fetch and ListOffsets for partitions that would be served. */
    Errors refused = Errors.NONE;
    /** A byte-rate quota over all fetches, or null. */
    SimQuota quota;
    /** Null for random delays without a bandwidth limit. */
    SimLink link;
    /** Ranges that a catch-up requested without knowing the batch before them. */
    int rangesAhead;
    /** Fetches that wait less than this return no records, as reads from the remote store of Kafka 3.6 and 3.7 do. */
    int remoteReadMs;
    /** Metadata reports leader epochs that are too low by this much, as before version 9 during a reassignment. */
    int staleEpochs;
    /** The error of OffsetForLeaderEpoch; UNSUPPORTED_VERSION means that the API is not listed. */
    Errors epochsError = Errors.NONE;
    /** Whether leaders name a preferred read replica instead of returning records. */
    boolean redirects;
    /** Whether the list of all topics exceeds the client's limit. */
    boolean tooLargeToList;
    /** The fetch sessions that the brokers hold. */
    final Set<Integer> sessions = new HashSet<>();
    /** Fetches so far. */
    int fetches;
    /** When somebody asked and nobody answered. */
    final List<Long> refusedAtMs = new ArrayList<>();

    boolean impostor;
    long impostorSinceMs;
    private final Map<String, SimTopic> aside = new TreeMap<>();
    /** Of holes in the offsets of what is produced, as an earlier compaction leaves them. */
    double holes = 0.1;

    static final class SimTopic {
        Uuid id;
        long sinceMs;
        final List<SimSourceLog> partitions = new ArrayList<>();

        SimTopic(Uuid id) {
            this.id = id;
        }
    }

    SimSource(Sim sim, int brokers) {
        this.sim = sim;
        for (int id = 1; id <= brokers; id++) {
            nodes.put(id, new Node(id, "host" + id, 9092));
        }
    }

    SimTopic create(String name, int partitions) {
        return create(name, partitions, sim.uuid());
    }

    SimTopic create(String name, int partitions, Uuid id) {
        SimTopic topic = new SimTopic(id);
        for (int p = 0; p < partitions; p++) {
            addPartition(name, topic);
        }
        topics.put(name, topic);
        topic.sinceMs = sim.nowMs();
        known.put(id, topic);
        old = null; // stale metadata is stale on leaders only
        return topic;
    }

    void addPartition(String name, SimTopic topic) {
        old = null; // as in create
        String partition = name + "-" + topic.partitions.size();
        topic.partitions.add(
                new SimSourceLog(sim, partition, 1 + sim.random.nextInt(nodes.size()), sim.random.nextInt(5)));
    }

    /** The throttle time of an empty response that replaces one with so many record bytes; 0 if they pass. */
    int overQuotaMs(int bytes) {
        return quota == null ? 0 : quota.charge(bytes, sim.nowMs());
    }

    Errors refusal(Errors leaderError) {
        return leaderError == Errors.NONE ? refused : leaderError;
    }

    SimSourceLog randomLog() {
        List<SimSourceLog> all = new ArrayList<>();
        topics.values().forEach(topic -> all.addAll(topic.partitions));
        return all.get(sim.random.nextInt(all.size()));
    }

    void produceLarge(SimSourceLog log, int bytesOfValue) {
        log.appendLarge(bytesOfValue);
    }

    void produce(SimSourceLog log) {
        log.append(holes);
    }

    /** A replica without the newest batches becomes leader; what it lacks is gone. Returns the first offset that is. */
    long electUnclean(SimSourceLog log) {
        if (down.size() == nodes.size()) {
            return log.end;
        }
        long cut = log.loseTail(1 + sim.random.nextInt(4));
        elect(log);
        if (sim.chance(0.7)) {
            produce(log);
        }
        return cut;
    }

    void elect(SimSourceLog log) {
        old = metadata(null);
        List<Integer> up = new ArrayList<>(nodes.keySet());
        up.removeAll(down);
        if (!up.isEmpty()) {
            log.lead(up.get(sim.random.nextInt(up.size())), 1 + (sim.chance(0.1) ? sim.random.nextInt(40) : 0));
        }
    }

    ClusterMetadata metadata(Collection<String> names) {
        Map<String, ClusterMetadata.Topic> told = new TreeMap<>();
        topics.forEach((name, topic) -> {
            if (names == null || names.contains(name)) {
                List<PartitionInfo> infos = new ArrayList<>();
                for (int p = 0; p < topic.partitions.size(); p++) {
                    SimSourceLog log = topic.partitions.get(p);
                    infos.add(new PartitionInfo(p, (short) 0, log.leader, log.epoch - staleEpochs));
                }
                told.put(
                        name,
                        new ClusterMetadata.Topic(
                                name, topic.id, name.equals("__consumer_offsets"), metadataError.code(), infos));
            }
        });
        return new ClusterMetadata(clusterId, 1, nodes, told, staleEpochs == 0);
    }

    /** Another cluster answers at the same addresses, with topics of the same names and ids; or it is gone again. */
    void impostor(boolean there) {
        if (impostor == there) {
            return;
        }
        impostor = there;
        impostorSinceMs = sim.nowMs();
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
            SimTopic other = new SimTopic(topic.id);
            for (SimSourceLog log : topic.partitions) {
                SimSourceLog twin = new SimSourceLog(sim, "impostor", log.leader, log.epoch);
                while (twin.end <= log.end) {
                    twin.append(0);
                }
                other.partitions.add(twin);
            }
            topics.put(name, other);
        });
    }

    /** The batch of these bytes as the topic had it at any time, or null. */
    Batch find(Uuid topicId, int partition, long base, byte[] bytes) {
        SimTopic topic = known.get(topicId);
        return topic == null || partition >= topic.partitions.size()
                ? null
                : topic.partitions.get(partition).find(base, bytes);
    }
}
