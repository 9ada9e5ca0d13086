package io.kagami.broker.security.guard;

import static io.kagami.protocol.acl.AclResource.GROUP;
import static io.kagami.protocol.acl.AclResource.TOPIC;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;

import io.kagami.broker.network.api.Repeats;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.ApiMessage;

/** Guards of the APIs for committed offsets. Each needs a right on the group and one on each topic. */
final class OffsetGuards {

    private static final short TOPIC_IDS_FROM = 10;
    private static final short MANY_GROUPS_FROM = 8;

    private OffsetGuards() {}

    static CompletionStage<ApiMessage> commit(Call call) {
        return call.require(
                READ, GROUP, call.body(OffsetCommitRequestData.class).groupId(), OffsetGuards::commitTopics);
    }

    private static CompletionStage<ApiMessage> commitTopics(Call call) {
        List<Call.Rejected<OffsetCommitRequestTopic>> rejected = Call.reject(
                call.body(OffsetCommitRequestData.class).topics(),
                topic -> call.topicError(READ, call.version() >= TOPIC_IDS_FROM, topic.topicId(), topic.name()));
        return call.proceed(
                OffsetCommitResponseData.class,
                response -> response.setTopics(Call.append(response.topics(), rejected, OffsetGuards::commitError)));
    }

    private static OffsetCommitResponseTopic commitError(Call.Rejected<OffsetCommitRequestTopic> rejected) {
        OffsetCommitRequestTopic topic = rejected.element();
        return new OffsetCommitResponseTopic()
                .setName(topic.name())
                .setTopicId(topic.topicId())
                .setPartitions(Call.map(topic.partitions(), partition -> new OffsetCommitResponsePartition()
                        .setPartitionIndex(partition.partitionIndex())
                        .setErrorCode(rejected.error())));
    }

    static CompletionStage<ApiMessage> delete(Call call) {
        return call.require(
                DELETE, GROUP, call.body(OffsetDeleteRequestData.class).groupId(), OffsetGuards::deleteTopics);
    }

    private static CompletionStage<ApiMessage> deleteTopics(Call call) {
        List<OffsetDeleteRequestTopic> denied = call.removeDenied(
                call.body(OffsetDeleteRequestData.class).topics(), READ, TOPIC, OffsetDeleteRequestTopic::name);
        return call.proceed(OffsetDeleteResponseData.class, response -> {
            if (response.errorCode() != 0) {
                return;
            }
            for (OffsetDeleteRequestTopic topic : denied) {
                OffsetDeleteResponseTopic result = new OffsetDeleteResponseTopic().setName(topic.name());
                topic.partitions().stream()
                        .map(partition -> partition.partitionIndex())
                        .distinct()
                        .forEach(partition -> result.partitions()
                                .add(new OffsetDeleteResponsePartition()
                                        .setPartitionIndex(partition)
                                        .setErrorCode(Call.TOPIC_DENIED)));
                response.topics().add(result);
            }
        });
    }

    /** A denied topic gets an error if the client named it, and is left out of a listing of all topics. */
    static CompletionStage<ApiMessage> fetch(Call call) {
        OffsetFetchRequestData body = call.body(OffsetFetchRequestData.class);
        if (call.version() < MANY_GROUPS_FROM) {
            return call.require(DESCRIBE, GROUP, body.groupId(), OffsetGuards::fetchOneGroup);
        }
        List<OffsetFetchRequestGroup> denied =
                call.removeDenied(body.groups(), DESCRIBE, GROUP, OffsetFetchRequestGroup::groupId);
        // The handler would drop the same entries, and its response is matched by position below.
        body.setGroups(new Repeats().limit(body.groups(), OffsetFetchRequestGroup::groupId));
        List<List<Call.Rejected<OffsetFetchRequestTopics>>> rejected = Call.map(
                body.groups(),
                group -> group.topics() == null
                        ? List.of()
                        : Call.reject(
                                group.topics(),
                                topic -> call.topicError(
                                        DESCRIBE, call.version() >= TOPIC_IDS_FROM, topic.topicId(), topic.name())));
        return call.proceed(OffsetFetchResponseData.class, response -> {
            // The handler responds in the order of the request.
            for (int i = 0; i < rejected.size(); i++) {
                OffsetFetchResponseGroup group = response.groups().get(i);
                group.setTopics(Call.append(
                        Call.filter(group.topics(), topic -> call.seesTopic(topic.name())),
                        rejected.get(i),
                        OffsetGuards::fetchError));
            }
            response.setGroups(Call.append(response.groups(), denied, group -> new OffsetFetchResponseGroup()
                    .setGroupId(group.groupId())
                    .setErrorCode(Call.GROUP_DENIED)));
        });
    }

    private static OffsetFetchResponseTopics fetchError(Call.Rejected<OffsetFetchRequestTopics> rejected) {
        OffsetFetchRequestTopics topic = rejected.element();
        return new OffsetFetchResponseTopics()
                .setName(topic.name())
                .setTopicId(topic.topicId())
                .setPartitions(Call.map(topic.partitionIndexes(), partition -> new OffsetFetchResponsePartitions()
                        .setPartitionIndex(partition)
                        .setCommittedOffset(-1)
                        .setErrorCode(rejected.error())));
    }

    private static CompletionStage<ApiMessage> fetchOneGroup(Call call) {
        List<OffsetFetchRequestTopic> topics =
                call.body(OffsetFetchRequestData.class).topics();
        List<OffsetFetchRequestTopic> denied =
                topics == null ? List.of() : call.removeDenied(topics, DESCRIBE, TOPIC, OffsetFetchRequestTopic::name);
        return call.proceed(
                OffsetFetchResponseData.class,
                response -> response.setTopics(Call.append(
                        Call.filter(response.topics(), topic -> call.seesTopic(topic.name())),
                        denied,
                        OffsetGuards::fetchDenied)));
    }

    private static OffsetFetchResponseTopic fetchDenied(OffsetFetchRequestTopic topic) {
        return new OffsetFetchResponseTopic()
                .setName(topic.name())
                .setPartitions(Call.map(topic.partitionIndexes(), partition -> new OffsetFetchResponsePartition()
                        .setPartitionIndex(partition)
                        .setCommittedOffset(-1)
                        .setErrorCode(Call.TOPIC_DENIED)));
    }
}
