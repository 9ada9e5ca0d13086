package io.kagami.protocol.client.admin;

import io.kagami.protocol.Causes;
import io.kagami.protocol.client.UnsupportedApi;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Lists and describes the groups of one coordinator. */
public final class GroupCalls {
    /** Later versions of DescribeGroups fail for a group that does not exist. */
    private static final int DESCRIBE_VERSION_MAX = 5;

    private GroupCalls() {}

    /** A coordinator that is still loading returns an error together with the groups that it has loaded. */
    public record Listing(Errors error, List<ListedGroup> groups) {}

    public static Call<Listing> list() {
        return Call.of(
                new ListGroupsRequestData(),
                ListGroupsResponseData.class,
                response -> new Listing(Errors.forCode(response.errorCode()), response.groups()));
    }

    /** Describes groups of any type. Each API shows only groups of its own type, so they are tried in turn. A group that none knows is Dead. */
    public static CompletableFuture<Map<String, Result<GroupDescription>>> describe(
            Endpoint coordinator, List<String> groups) {
        return describeClassic(groups)
                .sendTo(coordinator)
                .thenCompose(found -> describeDead(coordinator, found, GroupCalls::describeConsumer))
                .thenCompose(found -> describeDead(coordinator, found, GroupCalls::describeStreams))
                .thenCompose(found -> describeDead(coordinator, found, GroupCalls::describeShare));
    }

    private static CompletableFuture<Map<String, Result<GroupDescription>>> describeDead(
            Endpoint coordinator,
            Map<String, Result<GroupDescription>> found,
            Function<List<String>, Call<Map<String, Result<GroupDescription>>>> call) {
        List<String> dead = found.keySet().stream()
                .filter(group -> found.get(group).ok()
                        && found.get(group).value().state().equals(GroupDescription.DEAD))
                .toList();
        if (dead.isEmpty()) {
            return CompletableFuture.completedFuture(found);
        }
        return call.apply(dead)
                .sendTo(coordinator)
                // A release without the API has no such groups.
                .exceptionallyCompose(failure -> Causes.of(failure) instanceof UnsupportedApi
                        ? CompletableFuture.completedFuture(Map.of())
                        : CompletableFuture.failedFuture(failure))
                .thenApply(results -> {
                    results.forEach((group, result) -> {
                        // A broker on which a group type is disabled still offers its API.
                        if (result.error() != Errors.GROUP_ID_NOT_FOUND
                                && result.error() != Errors.UNSUPPORTED_VERSION) {
                            found.put(group, result);
                        }
                    });
                    return found;
                });
    }

    /** A group of another type is Dead. */
    public static Call<Map<String, Result<GroupDescription>>> describeClassic(List<String> groups) {
        return classic(groups, false, GroupDescription::of);
    }

    /** The operations that the principal may perform on each group, as a bit field. */
    public static Call<Map<String, Result<Integer>>> authorizedOperations(List<String> groups) {
        return classic(groups, true, DescribeGroupsResponseData.DescribedGroup::authorizedOperations);
    }

    private static <V> Call<Map<String, Result<V>>> classic(
            List<String> groups, boolean operations, Function<DescribeGroupsResponseData.DescribedGroup, V> read) {
        DescribeGroupsRequestData request =
                new DescribeGroupsRequestData().setGroups(groups).setIncludeAuthorizedOperations(operations);
        return Call.of(request, DESCRIBE_VERSION_MAX, DescribeGroupsResponseData.class, response -> {
            Results<String, V> results = new Results<>(groups);
            response.groups().forEach(row -> results.add(row.groupId(), row.errorCode(), null, () -> read.apply(row)));
            return results.toMap();
        });
    }

    /** For groups of the consumer protocol (KIP-848). */
    public static Call<Map<String, Result<GroupDescription>>> describeConsumer(List<String> groups) {
        ConsumerGroupDescribeRequestData request = new ConsumerGroupDescribeRequestData().setGroupIds(groups);
        return Call.of(request, ConsumerGroupDescribeResponseData.class, response -> {
            Results<String, GroupDescription> results = new Results<>(groups);
            response.groups()
                    .forEach(row -> results.add(
                            row.groupId(), row.errorCode(), row.errorMessage(), () -> GroupDescription.of(row)));
            return results.toMap();
        });
    }

    public static Call<Map<String, Result<GroupDescription>>> describeStreams(List<String> groups) {
        StreamsGroupDescribeRequestData request = new StreamsGroupDescribeRequestData().setGroupIds(groups);
        return Call.of(request, StreamsGroupDescribeResponseData.class, response -> {
            Results<String, GroupDescription> results = new Results<>(groups);
            response.groups()
                    .forEach(row -> results.add(
                            row.groupId(), row.errorCode(), row.errorMessage(), () -> GroupDescription.of(row)));
            return results.toMap();
        });
    }

    public static Call<Map<String, Result<GroupDescription>>> describeShare(List<String> groups) {
        return Call.of(
                new ShareGroupDescribeRequestData().setGroupIds(groups),
                ShareGroupDescribeResponseData.class,
                response -> {
                    Results<String, GroupDescription> results = new Results<>(groups);
                    response.groups()
                            .forEach(row -> results.add(
                                    row.groupId(),
                                    row.errorCode(),
                                    row.errorMessage(),
                                    () -> GroupDescription.of(row)));
                    return results.toMap();
                });
    }

    /** Whether the principal may commit the group's offsets. A stranger's heartbeat needs the same ACL, changes nothing, and is authorized by any broker. */
    public static Call<Boolean> mayRead(String group) {
        return Call.of(
                new HeartbeatRequestData().setGroupId(group).setMemberId("kagami-probe"),
                HeartbeatResponseData.class,
                response -> response.errorCode() != Errors.GROUP_AUTHORIZATION_FAILED.code());
    }
}
