package io.kagami.protocol.client.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.client.admin.GroupDescription.Subscriptions;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.junit.jupiter.api.Test;

class GroupCallsTest {
    private static DescribeGroupsResponseData classic(DescribedGroup group) {
        return new DescribeGroupsResponseData().setGroups(List.of(group.setGroupId("g")));
    }

    private static DescribeGroupsResponseData dead() {
        return classic(new DescribedGroup().setGroupState("Dead"));
    }

    private static ConsumerGroupDescribeResponseData consumer(Errors error) {
        return new ConsumerGroupDescribeResponseData()
                .setGroups(List.of(new ConsumerGroupDescribeResponseData.DescribedGroup()
                        .setGroupId("g")
                        .setErrorCode(error.code())));
    }

    private static Result<GroupDescription> describe(ApiMessage... responses) {
        return GroupCalls.describe(new ScriptedBroker(99, responses), List.of("g"))
                .join()
                .get("g");
    }

    private static GroupDescription withMember(String protocolType, byte[] metadata) {
        return describe(classic(new DescribedGroup()
                        .setGroupState("Stable")
                        .setProtocolType(protocolType)
                        .setMembers(List.of(new DescribedGroupMember().setMemberMetadata(metadata)))))
                .value();
    }

    @Test
    void theMembersOfAStreamsGroupAreFound() {
        var streams = new StreamsGroupDescribeResponseData()
                .setGroups(List.of(new StreamsGroupDescribeResponseData.DescribedGroup()
                        .setGroupId("g")
                        .setGroupState("Stable")
                        .setMembers(List.of(new StreamsGroupDescribeResponseData.Member()))));
        GroupDescription expected = new GroupDescription("Stable", 1, Subscriptions.OPAQUE, Set.of(), false);
        assertThat(describe(dead(), consumer(Errors.GROUP_ID_NOT_FOUND), streams)
                        .value())
                .isEqualTo(expected);
        assertThat(describe(dead(), consumer(Errors.UNSUPPORTED_VERSION), streams)
                        .value())
                .isEqualTo(expected);
    }

    @Test
    void aGroupThatNoApiKnowsHasNoMembers() {
        ScriptedBroker broker = new ScriptedBroker(99, dead());
        assertThat(GroupCalls.describe(broker, List.of("g"))
                        .join()
                        .get("g")
                        .value()
                        .members())
                .isZero();
        assertThat(broker.versions).containsExactly((short) 5);
    }

    @Test
    void anErrorOrAnOmissionIsNotTakenForAnEmptyGroup() {
        assertThat(describe(dead(), consumer(Errors.NOT_COORDINATOR)).error()).isEqualTo(Errors.NOT_COORDINATOR);
        assertThat(describe(dead(), new ConsumerGroupDescribeResponseData()).isOmitted())
                .isTrue();
        assertThat(describe(new DescribeGroupsResponseData()).isOmitted()).isTrue();
    }

    @Test
    void subscriptionsAreReadWhereTheyCanBe() {
        byte[] orders = MessageUtil.toVersionPrefixedBytes(
                (short) 3, new ConsumerProtocolSubscription().setTopics(List.of("orders")));
        assertThat(withMember("consumer", orders).topics()).containsExactly("orders");
        assertThat(withMember("connect", orders).subscriptions()).isEqualTo(Subscriptions.OPAQUE);
        assertThat(withMember("consumer", new byte[0]).subscriptions()).isEqualTo(Subscriptions.REBALANCING);
        assertThat(withMember("consumer", new byte[] {0, 0, 127, -1, -1, -1}).subscriptions())
                .isEqualTo(Subscriptions.OPAQUE);
    }

    @Test
    void aRegularExpressionWithoutItsAssignmentIsRebalancing() {
        ConsumerGroupDescribeResponseData response = consumer(Errors.NONE);
        response.groups()
                .get(0)
                .setGroupEpoch(2)
                .setAssignmentEpoch(1)
                .setMembers(List.of(new ConsumerGroupDescribeResponseData.Member().setSubscribedTopicRegex("o.*")));
        assertThat(describe(dead(), response).value().subscriptions()).isEqualTo(Subscriptions.REBALANCING);
    }
}
