package io.kagami.broker.partition.api.fetch;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicChange;
import io.kagami.broker.network.Access;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.api.disk.DiskReads;
import io.kagami.broker.partition.api.disk.RequestReads;
import io.kagami.broker.partition.api.fetch.FetchReader.Found;
import io.kagami.broker.partition.api.fetch.FetchSessions.Turn;
import io.kagami.broker.partition.api.fetch.FetchSessions.Wanted;
import io.kagami.broker.partition.core.ReadLease;
import io.kagami.broker.partition.replication.ReplicationThrottle;
import io.kagami.protocol.Request;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.platform.Platform;
import io.netty.util.Timeout;
import io.netty.util.Timer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;

/**
 * Fetch 4 to 18, by name and from 13 on by topic id, with incremental sessions. The first partition that has something returns at least
 * one whole batch whatever the limits say; an offset inside a batch returns that batch; read_committed ends at the last stable offset
 * and lists aborted transactions. An error of any partition, or enough bytes, answers at once; else the answer waits for an append or
 * for the client's time. Records leave as ranges of the segment files.
 *
 * <p>Consumers read up to the high watermark, from the leader or through {@link RackAwareReader}. Followers read up to the log end. Batches are never converted to an
 * older format.
 *
 * <p>A partition whose records are still being read from the disk or the bucket has none in the response. It delays the others only for a consumer, and
 * only by {@link RequestReads#GRACE_MS}. If a read from the bucket fails, its error does not end the wait, so that clients do not retry in a tight loop.
 */
public final class FetchHandler implements Handler {
    private static final byte READ_COMMITTED = 1;
    private static final short STORAGE_ERROR_FROM = 6;
    private static final short FOLLOWERS_FROM = 11;
    private static final short LEADER_HINT_FROM = 16;
    private static final short REPLICA_STATE_FROM = 15;
    /** A waiting fetch looks this often whether its connection still exists. */
    private static final long LOOK_MS = 30_000;
    /** Nothing announces that a follower's lease has run out, so a fetch that waits there looks this often. */
    private static final long FOLLOWER_LOOK_MS = 500;

    /** A fetch that has found nothing but records that are being read may wait this long, even if the client allows less, as by Kafka's default. */
    public static final long READ_WAIT_MS = 500;

    /** Where this broker can be reached by the clients of a listener. */
    public record Here(int nodeId, String host, int port) {}

    private final FetchReader reader;
    private final DiskReads disks;
    /** Null if all consumers read from the leader. */
    private final RackAwareReader rackAware;

    private final ReplicationThrottle throttle;
    private final FetchSessions sessions;
    private final DownloadWaits downloads = new DownloadWaits();
    private final Timer timer;
    private final int bytesMax;
    private final Function<String, Here> here;
    private final InstantSource clock;
    private final Set<Waiting> parked = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean stopping = new AtomicBoolean();

    /**
     * @param timer times out waiting fetches
     * @param bytesMax of one answer, whatever the client allows
     * @param sessionSlots incremental sessions kept
     * @param sessionBytes heap for all sessions
     * @param here by listener name
     */
    public FetchHandler(
            Partitions partitions,
            DiskReads disks,
            Timer timer,
            int bytesMax,
            int sessionSlots,
            long sessionBytes,
            Function<String, Here> here,
            InstantSource clock,
            ReplicationThrottle throttle,
            RackAwareReader rackAware) {
        this.rackAware = rackAware;
        this.throttle = throttle;
        this.disks = disks;
        this.reader = new FetchReader(partitions);
        this.sessions = new FetchSessions(
                sessionSlots,
                FetchSessions.partitionsFor(sessionBytes),
                clock,
                Platform.current().newRandom());
        this.timer = timer;
        this.bytesMax = bytesMax;
        this.here = here;
        this.clock = clock;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        FetchRequestData body = (FetchRequestData) request.body();
        Turn turn = sessions.open(body, request.version(), session);
        if (turn.error() != Errors.NONE) {
            return CompletableFuture.completedFuture(turn.answer(Map.of()));
        }
        int replica =
                request.version() >= REPLICA_STATE_FROM ? body.replicaState().replicaId() : body.replicaId();
        if (replica >= 0 && !session.access().checkOnCluster(AclOperation.CLUSTER_ACTION)) {
            Map<Wanted, PartitionData> denied = new LinkedHashMap<>();
            turn.allPartitions()
                    .forEach(wanted ->
                            denied.put(wanted, FetchReader.denied(wanted).data()));
            return CompletableFuture.completedFuture(turn.answer(denied));
        }
        FollowerReader follower = replica < 0
                ? null
                : new FollowerReader(
                        reader, throttle, replica, body.replicaState().replicaEpoch(), session.isBroker());
        Waiting waiting = new Waiting(request.version(), body, turn, session, follower);
        waiting.look();
        return waiting.answer;
    }

    /** The listener of the cluster: sessions end with the topics that they have. */
    public void follow(ClusterImage before, ClusterImage after) {
        TopicChange.deleted(before, after).forEach(topic -> sessions.end(topic.name(), topic.id(), topic.partitions()));
    }

    /** The broker stops: whoever waits is answered now with what there is, and nobody waits any more. */
    public void stop() {
        stopping.set(true);
        parked.forEach(Waiting::wake);
    }

    /**
     * A client whose epoch does not fit learns the right one without asking for metadata (KIP-951).
     *
     * @return whether there was something to tell
     */
    private static boolean hintLeader(Found found, Here address) {
        short error = found.data().errorCode();
        if (found.partition() == null
                || found.partition().tenure() == Partition.NOT_LEADER
                || (error != Errors.FENCED_LEADER_EPOCH.code() && error != Errors.NOT_LEADER_OR_FOLLOWER.code())) {
            return false;
        }
        found.data()
                .setCurrentLeader(new FetchResponseData.LeaderIdAndEpoch()
                        .setLeaderId(address.nodeId())
                        .setLeaderEpoch(found.partition().leaderEpoch()));
        return true;
    }

    /** One fetch from its first look to its answer. Runs on the connection's I/O thread; wake-ups come from anywhere. */
    private final class Waiting {
        private final short version;
        private final Turn turn;
        private final Session session;
        /** Null for a consumer. */
        private final FollowerReader follower;
        /** Null unless it is a consumer whose rack counts. */
        private final RackAwareReader.Client inRack;

        private final IntPredicate quota;
        private final boolean readsFollowers;
        private final boolean committed;
        private final int limit;
        private final int bytesMin;
        private final long beganMs;
        private final long waitMs;
        private final CompletableFuture<ApiMessage> answer = new CompletableFuture<>();
        private volatile Round round;

        Waiting(short version, FetchRequestData body, Turn turn, Session session, FollowerReader follower) {
            this.follower = follower;
            this.version = version;
            this.turn = turn;
            this.session = session;
            this.quota = session.fetchQuota();
            this.committed = body.isolationLevel() == READ_COMMITTED;
            this.inRack = follower == null && rackAware != null && rackAware.appliesTo(body.rackId())
                    ? new RackAwareReader.Client(body.rackId(), session.listener(), committed)
                    : null;
            this.readsFollowers = follower == null
                    && rackAware != null
                    && (version >= FOLLOWERS_FROM || body.replicaId() == FetchRequest.DEBUGGING_CONSUMER_ID);
            this.limit = Math.max(0, Math.min(body.maxBytes(), bytesMax));
            this.bytesMin = Math.min(body.minBytes(), limit);
            this.beganMs = clock.millis();
            this.waitMs = Math.max(0, body.maxWaitMs());
        }

        /** Reads, and answers when that is enough or the time is over; else waits for the next news. */
        void look() {
            List<Wanted> asked = new ArrayList<>();
            List<Found> found = new ArrayList<>();
            Predicate<String> readable = readableTopics(session.access());
            RequestReads reads = new RequestReads(disks, session, session, limit);
            long bytes = 0;
            boolean enough = turn.isEmpty();
            boolean missed = false;
            for (Wanted wanted : turn.partitions()) {
                int left = (int) Math.max(0, Math.min(wanted.bytesMax(), limit - bytes));
                Found each = read(wanted, readable, new Room(reads, limit, left, bytes == 0));
                if (follower != null && follower.park(turn, wanted, each)) {
                    continue;
                }
                asked.add(wanted);
                found.add(each);
                bytes += each.bytes();
                missed |= each.miss().isPresent();
                enough |= (each.atOnce() && each.miss().isEmpty())
                        || (follower != null && wanted.lacksHighWatermark(each.data()));
            }
            boolean needsRead = missed && bytes == 0;
            long ageMs = clock.millis() - beganMs;
            long leftMs = Math.max(waitMs, needsRead ? READ_WAIT_MS : 0) - ageMs;
            boolean ending = session.closed() || stopping.get();
            // Producers wait for what a follower fetches.
            long graceMs = follower != null || ending || !reads.isWaiting()
                    ? 0
                    : Math.min(reads.graceMs(), waitMs + RequestReads.GRACE_MS - ageMs);
            boolean due = enough || ending || leftMs <= 0 || (bytes >= bytesMin && !needsRead);
            if (graceMs <= 0 && (due || anyMore(found))) {
                if (bytes > 0 && !quota.test((int) bytes)) {
                    found.forEach(each -> withholdRecords(each.data()));
                } else {
                    reads.onSent();
                    reads.readAhead();
                    if (readsFollowers) {
                        rackAware.onSent(found);
                    }
                }
                finish(asked, found);
                return;
            }
            found.forEach(each -> FetchReader.release(each.data()));
            round = new Round();
            if (graceMs > 0) {
                round.beginGrace(reads, graceMs);
            } else {
                boolean onFollower = readsFollowers && found.stream().anyMatch(Found::onFollower);
                round.begin(asked, found, Math.min(leftMs, onFollower ? FOLLOWER_LOOK_MS : LOOK_MS));
            }
            parked.add(this);
            if (stopping.get()) {
                wake();
            }
        }

        private Found read(Wanted wanted, Predicate<String> readable, Room room) {
            if (follower != null) {
                return follower.read(wanted, round == null, room);
            }
            if (inRack != null) {
                return rackAware.read(wanted, inRack, readable, room);
            }
            Found found = reader.read(wanted, readable, committed, room);
            return readsFollowers && found.data().errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()
                    ? rackAware.readAsFollower(wanted, committed, room).orElse(found)
                    : found;
        }

        void wake() {
            round.wake();
        }

        private boolean anyMore(List<Found> found) {
            for (Found each : found) {
                if (each.bytes() > 0 && each.more().getAsBoolean()) {
                    return true;
                }
            }
            return false;
        }

        private void finish(List<Wanted> asked, List<Found> found) {
            Map<Wanted, PartitionData> data = new LinkedHashMap<>();
            FetchResponseData.NodeEndpointCollection endpoints = new FetchResponseData.NodeEndpointCollection();
            for (int i = 0; i < found.size(); i++) {
                Found each = found.get(i);
                if (version >= LEADER_HINT_FROM
                        && each.atOnce()
                        && hintLeader(each, here.apply(session.listener()))
                        && follower == null) {
                    nameLeader(endpoints);
                }
                if (version < STORAGE_ERROR_FROM && each.miss().isPresent() && each.atOnce()) {
                    // These clients do not know that KAFKA_STORAGE_ERROR is retriable.
                    each.data().setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
                }
                data.put(asked.get(i), each.data());
            }
            FetchResponseData response = turn.answer(data);
            response.setNodeEndpoints(endpoints);
            parked.remove(this);
            answer.complete(response);
        }

        private void nameLeader(FetchResponseData.NodeEndpointCollection endpoints) {
            Here address = here.apply(session.listener());
            if (endpoints.find(address.nodeId()) == null) {
                endpoints.add(new NodeEndpoint()
                        .setNodeId(address.nodeId())
                        .setHost(address.host())
                        .setPort(address.port()));
            }
        }

        /** One wait: many wake-ups may come, the first counts. */
        private final class Round {
            private final AtomicBoolean over = new AtomicBoolean();
            private final List<Runnable> cancels = new ArrayList<>();
            private Timeout timeout;

            void beginGrace(RequestReads reads, long ms) {
                timeout = timer.newTimeout(ignored -> wake(), ms, TimeUnit.MILLISECONDS);
                reads.afterGrace(this::wake);
            }

            void begin(List<Wanted> asked, List<Found> found, long ms) {
                timeout = timer.newTimeout(ignored -> wake(), ms, TimeUnit.MILLISECONDS);
                for (int i = 0; i < found.size(); i++) {
                    Found each = found.get(i);
                    Partition partition = each.partition();
                    if (each.miss().isPresent()) {
                        cancels.add(downloads.await(
                                partition, asked.get(i).offset(), each.miss().get(), this::wake));
                    }
                    long known = asked.get(i).highWatermark();
                    if (follower != null && known != ReadLease.NO_OFFER) {
                        cancels.add(partition.onChange(known, this::wake));
                    }
                    cancels.add(
                            follower != null && partition instanceof Replica replica
                                    ? replica.onAppend(each.end(), this::wake)
                                    : partition.onChange(each.end(), this::wake));
                }
                turn.awaitParked(this::wake);
            }

            private void wake() {
                if (!over.compareAndSet(false, true)) {
                    return;
                }
                try {
                    session.executor().execute(() -> {
                        timeout.cancel();
                        cancels.forEach(Runnable::run);
                        guardedLook();
                    });
                } catch (RejectedExecutionException e) {
                    // the event loops have stopped with the broker: there is nobody to answer
                    answer.completeExceptionally(e);
                }
            }
        }

        private void guardedLook() {
            try {
                look();
            } catch (RuntimeException | Error e) {
                answer.completeExceptionally(e);
            }
        }
    }

    /** This precedes the update of the fetch session, so the partition keeps its place in the session's order. */
    private static void withholdRecords(PartitionData data) {
        FetchReader.release(data);
        data.setRecords(FetchReader.empty());
        if (data.abortedTransactions() != null) {
            data.setAbortedTransactions(List.of());
        }
    }

    /** Checks each topic once per read. A waiting fetch reads again, so it does not outlast a revoked ACL. */
    public static Predicate<String> readableTopics(Access access) {
        if (access.equals(Access.UNRESTRICTED)) {
            return topic -> true;
        }
        Map<String, Boolean> checked = new HashMap<>();
        return topic ->
                checked.computeIfAbsent(topic, name -> access.check(AclOperation.READ, AclResource.TOPIC, name));
    }
}
