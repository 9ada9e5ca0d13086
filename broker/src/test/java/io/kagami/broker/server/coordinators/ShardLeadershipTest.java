package io.kagami.broker.server.coordinators;

import static io.kagami.broker.server.coordinators.ReplicatedWorld.eventually;
import static io.kagami.broker.server.coordinators.ReplicatedWorld.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.group.CoordinatorGroups;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.server.coordinators.ReplicatedWorld.Replica;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.ports.LocalGroups;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A shard serves one tenure of its partition, and shows only what is committed. */
class ShardLeadershipTest {
    private ReplicatedWorld world;
    private Replica offsets;

    @BeforeEach
    void start(@TempDir Path directory) {
        world = new ReplicatedWorld(directory);
        world.createTopic("t", 2, 3);
    }

    @AfterEach
    void stop() {
        world.close();
    }

    private CompletableFuture<Errors> commit(long offset) {
        CompletableFuture<Errors> response = submitCommit(offset);
        world.settle();
        return response;
    }

    private CompletableFuture<Errors> submitCommit(long offset) {
        OffsetCommitRequestData request = new OffsetCommitRequestData()
                .setGroupId("g")
                .setTopics(List.of(new OffsetCommitRequestTopic()
                        .setName("t")
                        .setPartitions(List.of(new OffsetCommitRequestPartition().setCommittedOffset(offset)))));
        return world.submit(OffsetCommitResponseData.class, request, 8)
                .thenApply(response -> Errors.forCode(
                        response.topics().get(0).partitions().get(0).errorCode()));
    }

    /** The committed offset, or the group's error. */
    private CompletableFuture<Object> fetch() {
        OffsetFetchRequestData request = new OffsetFetchRequestData()
                .setGroupId("g")
                .setTopics(List.of(new OffsetFetchRequestTopic().setName("t").setPartitionIndexes(List.of(0))));
        return world.send(OffsetFetchResponseData.class, request, 7)
                .thenApply(response -> response.errorCode() != 0
                        ? Errors.forCode(response.errorCode())
                        : response.topics().get(0).partitions().get(0).committedOffset());
    }

    private FindCoordinatorResponseData findCoordinator() {
        return get(world.send(FindCoordinatorResponseData.class, new FindCoordinatorRequestData().setKey("g"), 3));
    }

    @Test
    void writesArePipelinedAndNothingIsShownBeforeTheirCommit() {
        offsets = world.createTopic(OffsetsTopic.NAME, 1, 2);
        offsets.holdCommits();

        List<CompletableFuture<Errors>> commits = List.of(commit(1), commit(2), commit(3));
        CompletableFuture<Object> fetched = fetch();

        assertThat(offsets.endOffset()).isEqualTo(3);
        assertThat(commits).noneMatch(CompletableFuture::isDone);
        assertThat(fetched).isNotDone();
        offsets.commit();
        assertThat(commits).allMatch(commit -> get(commit) == Errors.NONE);
        assertThat(get(fetched)).isEqualTo(3L);
    }

    @Test
    void theEndOfATenureFailsEverythingThatWaits() {
        offsets = world.createTopic(OffsetsTopic.NAME, 1, 2);
        offsets.holdCommits();
        CompletableFuture<Errors> commit = commit(1);
        JoinGroupRequestData request = new JoinGroupRequestData()
                .setGroupId("other")
                .setProtocolType("consumer")
                .setSessionTimeoutMs(30_000)
                .setRebalanceTimeoutMs(30_000);
        request.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("range"));
        CompletableFuture<JoinGroupResponseData> join = world.send(JoinGroupResponseData.class, request, 3);

        world.fence(1);

        assertThat(get(commit)).isEqualTo(Errors.NOT_COORDINATOR);
        assertThat(get(join).errorCode()).isEqualTo(Errors.NOT_COORDINATOR.code());
        assertThat(get(fetch())).isEqualTo(Errors.NOT_COORDINATOR);
        ListGroupsResponseData listed = get(world.send(ListGroupsResponseData.class, new ListGroupsRequestData(), 4));
        assertThat(listed).isEqualTo(new ListGroupsResponseData());
    }

    @Test
    void aQueuedWriteIsNotAppendedInALaterTenure() {
        offsets = world.createTopic(OffsetsTopic.NAME, 1, 2);
        CompletableFuture<Void> queued = new CompletableFuture<>();
        offsets.partition().loop().execute(() -> {
            queued.join();
            int later = offsets.tenure + 2;
            offsets.tenure = later;
        });
        CompletableFuture<Errors> commit = submitCommit(1);
        queued.complete(null);

        assertThat(get(commit)).isEqualTo(Errors.NOT_COORDINATOR);
        assertThat(offsets.endOffset()).isZero();
    }

    @Test
    void aNewLeaderServesOnlyWhenItsLogEndIsCommitted() {
        offsets = world.createTopic(OffsetsTopic.NAME, 1);
        assertThat(get(commit(7))).isEqualTo(Errors.NONE);
        world.fence(1);
        offsets.holdCommits();
        world.reelect();

        assertThat(get(fetch())).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        offsets.commit();
        assertThat(get(fetch())).isEqualTo(7L);
    }

    @Test
    void aTimedOutWriteIsLoadedAgainAndAppearsWhenItCommits() {
        offsets = world.createTopic(OffsetsTopic.NAME, 1, 2);
        offsets.holdCommits();
        CompletableFuture<Errors> commit = commit(7);

        offsets.failCommits(new TimeoutException());

        assertThat(get(commit)).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        offsets.failCommits(new TimeoutException());
        assertThat(get(fetch())).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        offsets.commit();
        assertThat(eventually(() -> get(fetch()), Long.class::isInstance)).isEqualTo(7L);
    }

    @Test
    void belowMinIsrWritesAreRefusedAndReadsContinue() {
        offsets = world.createTopic(OffsetsTopic.NAME, 1, 2);
        get(commit(1));
        offsets.underMinIsr = true;

        assertThat(get(commit(2))).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        assertThat(offsets.endOffset()).isEqualTo(1);
        assertThat(get(fetch())).isEqualTo(1L);
    }

    @Test
    void offsetsOfATopicThatWasCreatedAgainWithoutACoordinatorAreGone() {
        offsets = world.createTopic(OffsetsTopic.NAME, 1);
        assertThat(get(commit(7))).isEqualTo(Errors.NONE);
        world.fence(1);
        world.deleteTopic("t");
        world.createTopic("t", 2, 3);
        world.reelect();

        assertThat(get(fetch())).isEqualTo(-1L);
    }

    @Test
    void findCoordinatorNamesTheLeader() {
        offsets = world.createTopic(OffsetsTopic.NAME, 2, 3);
        assertThat(findCoordinator().host()).isEqualTo("broker2");
        world.fence(2);
        assertThat(findCoordinator().nodeId()).isEqualTo(3);
        world.fence(3);
        assertThat(findCoordinator().errorCode()).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE.code());
    }

    @ParameterizedTest
    @ValueSource(strings = {"evict", "rewrite", "flush"})
    void whatAMirrorReliesOnIsOnDisk(String call) {
        Replica log = world.createTopic(OffsetsTopic.NAME, 1);
        log.flushed = new CompletableFuture<>();
        CoordinatorGroups groups = world.groups();

        CompletionStage<Void> done = switch (call) {
            case "evict" -> groups.evict(0, "g");
            case "rewrite" -> groups.rewrite(0);
            default -> groups.flush(0);
        };
        world.settle();
        assertThat(done).isNotDone();
        log.flushed.complete(null);
        world.settle();
        assertThat(done).isCompleted();
    }

    @Test
    void aDeletionThatTheLoadHasSeenSparesTheOffsetsOfTheNextTopic() {
        world.createTopic("again", 1);
        PartitionName at = new PartitionName("again", 0);
        LocalGroups.Change change = new LocalGroups.Change(-1, GroupPosition.consumer(5, -1, ""), false, 0);

        world.withLateListeners(() -> {
            world.deleteTopic("again");
            world.createTopic("again", 1);
            world.createTopic(OffsetsTopic.NAME, 1);
            get(world.groups().commit(0, "g", Map.of(at, change), (partition, any) -> true));
        });

        assertThat(get(world.groups().standing(0, "g", List.of(at))).offset(at)).isEqualTo(5);
    }
}
