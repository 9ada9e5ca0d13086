package io.kagami.broker.group.core.streams;

import io.kagami.broker.core.group.GroupKey;
import io.kagami.broker.group.core.classic.ClassicGroup;
import io.kagami.broker.group.core.classic.Deadlines;
import io.kagami.broker.group.core.classic.GroupRefusal;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.consumer.ConsumerRules;
import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import io.kagami.broker.group.core.consumer.ReconciledGroups;
import io.kagami.broker.group.core.consumer.Reconciler;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.StreamsGroupRecord;
import io.kagami.broker.group.core.record.StreamsGroupRecord.QueryEndpoint;
import io.kagami.broker.group.core.record.StreamsGroupRecord.StreamsMember;
import io.kagami.broker.group.core.record.StreamsTopology;
import io.kagami.broker.group.core.record.TaskKey;
import io.kagami.broker.group.core.record.TaskKey.Role;
import io.kagami.broker.group.core.streams.StreamsReports.Progress;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.KeyValue;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.TaskIds;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse.Status;

/** The streams groups (KIP-1071) of one shard, and the responses to their members' heartbeats. */
public final class StreamsGroups extends ReconciledGroups<StreamsGroup, StreamsDraft, StreamsMember, TaskKey> {
    /** Older clients fail on the status MISSING_CLIENT_TAGS. */
    private static final short CLIENT_TAGS_STATUS_FROM = 1;

    private static final StreamsMember NEW_MEMBER = new StreamsMember(null, null, "", "", -1, -1, "", null, Map.of());

    /** Of the groups with members. */
    private final Map<String, StreamsReports> reports = new HashMap<>();

    private final StreamsRules steps;
    private final Predicate<String> ofOtherType;

    /** @param ofOtherType whether a consumer group or a share group has the ID */
    public StreamsGroups(
            int groupsMax,
            Map<String, ClassicGroup> classic,
            Allowance allowance,
            Deadlines deadlines,
            ConsumerRules rules,
            Predicate<String> ofOtherType) {
        super(groupsMax, classic, allowance, deadlines, rules);
        this.steps = new StreamsRules(rules);
        this.ofOtherType = ofOtherType;
    }

    @Override
    public String type() {
        return "streams";
    }

    @Override
    protected StreamsGroup newGroup(String groupId) {
        return new StreamsGroup(groupId);
    }

    @Override
    protected StreamsDraft draftOf(StreamsGroup group) {
        return new StreamsDraft(group);
    }

    @Override
    protected StreamsDraft convert(ClassicGroup group) {
        throw new GroupRefusal(
                Errors.GROUP_ID_NOT_FOUND,
                "Group " + Printable.of(group.groupId())
                        + " has members with the classic protocol. Stop them all before you change group.protocol.");
    }

    @Override
    protected int membersMax() {
        return rules.limits().settings().streamsMembersMax();
    }

    @Override
    protected int sessionMs(StreamsGroup group, Seat<StreamsMember, TaskKey> seat) {
        return steps.setting(group.groupId(), GroupKey.STREAMS_SESSION);
    }

    @Override
    protected Function<String, TaskKey> keysOf(StreamsGroup group) {
        Map<String, TaskKey> keys = new HashMap<>();
        group.topology()
                .subtopologies()
                .forEach(each -> StreamsTopology.inputs(each)
                        .forEach(topic -> keys.putIfAbsent(topic, new TaskKey(Role.ACTIVE, each.subtopologyId()))));
        return keys::get;
    }

    @Override
    protected void removeFrom(StreamsDraft draft, Set<String> memberIds) {
        StreamsRules.remove(draft, memberIds);
    }

    @Override
    public long bytesOf(String groupId) {
        return super.bytesOf(groupId)
                + (reports.containsKey(groupId) ? reports.get(groupId).bytes() : 0);
    }

    @Override
    public void replay(GroupRecord record) {
        super.replay(record);
        if (record instanceof StreamsGroupRecord.Profile member && member.value() == null) {
            forgetAbsentMembers(record.groupId());
        }
    }

    @Override
    public void onRefused(String groupId, long nowMs) {
        super.onRefused(groupId, nowMs);
        forgetAbsentMembers(groupId);
    }

    /** A shutdown request ends with the last member, so that the application can start again. */
    private void forgetAbsentMembers(String groupId) {
        StreamsGroup group = get(groupId);
        if (group == null || group.members().isEmpty()) {
            reports.remove(groupId);
            deadlines.cancel(delay(groupId));
        } else {
            reportsOf(groupId).retain(memberId -> group.member(memberId) != null);
        }
    }

    private StreamsReports reportsOf(String groupId) {
        return Objects.requireNonNullElseGet(reports.get(groupId), StreamsReports::new);
    }

    private static Deadlines.Key delay(String groupId) {
        return new Deadlines.Key(groupId, Deadlines.Kind.INITIAL_DELAY, "");
    }

    /** Replies with a {@link StreamsReply}. */
    public Outcome heartbeat(long token, StreamsHeartbeat beat, long nowMs) {
        StreamsGroupHeartbeatRequestData request = beat.request();
        Outcome.Builder out = new Outcome.Builder(request.groupId(), nowMs);
        try {
            StreamsHeartbeatCheck.check(request);
            if (ofOtherType.test(request.groupId())) {
                throw new GroupRefusal(
                        Errors.GROUP_ID_NOT_FOUND,
                        "Group " + Printable.of(request.groupId())
                                + " is not a streams group. Use another application.id, or delete it with its offsets.");
            }
            StreamsDraft draft = draft(request.groupId(), request.memberEpoch() == JOINING);
            return out.reply(
                            token,
                            request.memberEpoch() < JOINING ? leave(draft, request, out) : alive(draft, beat, out))
                    .build();
        } catch (GroupRefusal refusal) {
            return new Outcome.Builder(request.groupId(), nowMs)
                    .reply(token, StreamsReply.failed(refusal.error(), refusal.getMessage()))
                    .build();
        }
    }

    private StreamsReply leave(StreamsDraft draft, StreamsGroupHeartbeatRequestData request, Outcome.Builder out) {
        // The request also counts from a member that has timed out.
        if (request.shutdownApplication() && !draft.group().members().isEmpty()) {
            reports.computeIfAbsent(draft.groupId(), id -> new StreamsReports()).requestShutdown(request.memberId());
        }
        leave(draft, request.memberId(), request.instanceId(), request.memberEpoch(), out);
        return new StreamsReply(
                new StreamsGroupHeartbeatResponseData()
                        .setMemberId(request.memberId())
                        .setMemberEpoch(request.memberEpoch()),
                List.of());
    }

    private StreamsReply alive(StreamsDraft proposed, StreamsHeartbeat beat, Outcome.Builder out) {
        StreamsGroupHeartbeatRequestData request = beat.request();
        String groupId = proposed.groupId();
        String memberId = request.memberId();
        boolean joining = request.memberEpoch() == JOINING;
        int delayMs = proposed.group().members().isEmpty() ? steps.setting(groupId, GroupKey.STREAMS_INITIAL_DELAY) : 0;
        Map<TaskKey, Set<Integer>> owned = owned(request);
        Seat<StreamsMember, TaskKey> predecessor = proposed.group().staticMember(request.instanceId());
        Seat<StreamsMember, TaskKey> before =
                admit(proposed, memberId, request.instanceId(), request.memberEpoch(), owned);
        StreamsMember profile = profile(before == null ? NEW_MEMBER : before.profile(), beat);
        if (joining) {
            StreamsRules.adopt(proposed, StreamsTopology.of(request.topology()));
        }
        boolean changed = StreamsRules.update(proposed, memberId, profile, joining);
        TopologyLayout layout = steps.layout(proposed.group());
        checkTasks(owned, layout, before);
        steps.advance(proposed, layout, changed);
        Progress progress = reportsOf(groupId).of(memberId).with(request.taskOffsets(), request.taskEndOffsets());
        if (delayMs == 0 && !deadlines.has(delay(groupId))) {
            steps.assign(
                    proposed,
                    layout,
                    id -> id.equals(memberId) ? progress : reportsOf(groupId).of(id),
                    out.nowMs);
        }
        StreamsRules.reconcile(proposed, memberId, owned);
        StreamsDraft draft = hasRoom(proposed, before != null) ? proposed : unchanged(groupId, memberId, profile);
        if (delayMs > 0) {
            deadlines.set(delay(groupId), out.nowMs + delayMs);
        }
        remember(groupId, request, progress);
        StreamsGroup group = draft.group();
        watch(group, predecessor, before, group.member(memberId), out.nowMs);
        commit(draft, out, joining ? "a member joins" : "a member goes on");
        // A group that waits for its admission may lack a changelog that is still to be mirrored.
        return new StreamsReply(
                response(group, before, owned, request).setStatus(statuses(group, profile, layout, beat.version())),
                group.isRunning() ? layout.topicsToCreate() : List.of());
    }

    /** Task offsets only improve the assignment, so they are dropped if there is no room. */
    private void remember(String groupId, StreamsGroupHeartbeatRequestData request, Progress progress) {
        StreamsReports known = reports.computeIfAbsent(groupId, id -> new StreamsReports());
        if (allowance.admits(progress.bytes() - known.of(request.memberId()).bytes(), false)) {
            known.put(request.memberId(), progress);
        }
        if (request.shutdownApplication()) {
            known.requestShutdown(request.memberId());
        }
    }

    public void onDelayOver(String groupId, Outcome.Builder out) {
        StreamsGroup group = get(groupId);
        if (group == null || group.members().isEmpty()) {
            return;
        }
        StreamsDraft draft = new StreamsDraft(group);
        TopologyLayout layout = steps.layout(group);
        steps.advance(draft, layout, false);
        steps.assign(draft, layout, reportsOf(groupId)::of, out.nowMs);
        if (hasRoom(draft, true)) {
            commit(draft, out, "the initial rebalance delay has passed");
        }
    }

    /** Null if the member states nothing. */
    private static Map<TaskKey, Set<Integer>> owned(StreamsGroupHeartbeatRequestData request) {
        if (request.activeTasks() == null) {
            return null;
        }
        Map<TaskKey, Set<Integer>> owned = new TreeMap<>();
        Map.of(
                        Role.ACTIVE,
                        request.activeTasks(),
                        Role.STANDBY,
                        request.standbyTasks(),
                        Role.WARMUP,
                        request.warmupTasks())
                .forEach((role, all) -> all.stream()
                        .filter(tasks -> !tasks.partitions().isEmpty())
                        .forEach(tasks -> owned.computeIfAbsent(
                                        new TaskKey(role, tasks.subtopologyId()), key -> new TreeSet<>())
                                .addAll(tasks.partitions())));
        return owned;
    }

    /** A task that the member was given stays valid when its topic comes back with fewer partitions. */
    private static void checkTasks(
            Map<TaskKey, Set<Integer>> owned, TopologyLayout layout, Seat<StreamsMember, TaskKey> seat) {
        if (owned == null || !layout.isReady()) {
            return;
        }
        owned.forEach((key, partitions) -> partitions.forEach(partition -> {
            if ((partition < 0 || partition >= layout.tasks().getOrDefault(key.subtopology(), 0))
                    && !seat.holding().has(key, partition)) {
                throw new GroupRefusal(
                        Errors.INVALID_REQUEST,
                        "The topology has no task " + Printable.of(key.subtopology()) + "_" + partition
                                + ". Report only assigned tasks.");
            }
        }));
    }

    /** What the member states now, and what it stated before where it states nothing. */
    private static StreamsMember profile(StreamsMember old, StreamsHeartbeat beat) {
        StreamsGroupHeartbeatRequestData request = beat.request();
        boolean joining = request.memberEpoch() == JOINING;
        QueryEndpoint endpoint = request.userEndpoint() == null
                ? null
                : new QueryEndpoint(
                        request.userEndpoint().host(), request.userEndpoint().port());
        return new StreamsMember(
                or(request.instanceId(), old.instanceId()),
                or(request.rackId(), old.rackId()),
                beat.clientId(),
                beat.clientHost(),
                request.rebalanceTimeoutMs() == -1 ? old.rebalanceTimeoutMs() : request.rebalanceTimeoutMs(),
                joining ? request.topology().epoch() : old.topologyEpoch(),
                or(request.processId(), old.processId()),
                joining ? endpoint : or(endpoint, old.endpoint()),
                request.clientTags() == null
                        ? old.tags()
                        : request.clientTags().stream()
                                .collect(Collectors.toMap(
                                        KeyValue::key, KeyValue::value, (first, last) -> last, TreeMap::new)));
    }

    private StreamsGroupHeartbeatResponseData response(
            StreamsGroup group,
            Seat<StreamsMember, TaskKey> before,
            Map<TaskKey, Set<Integer>> owned,
            StreamsGroupHeartbeatRequestData request) {
        Holding<TaskKey> holding = group.member(request.memberId()).holding();
        StreamsGroupHeartbeatResponseData response = new StreamsGroupHeartbeatResponseData()
                .setMemberId(request.memberId())
                .setMemberEpoch(holding.epoch())
                .setHeartbeatIntervalMs(
                        rules.heartbeatMs(group, steps.setting(group.groupId(), GroupKey.STREAMS_HEARTBEAT)))
                .setTaskOffsetIntervalMs(steps.setting(group.groupId(), GroupKey.STREAMS_TASK_OFFSET_INTERVAL))
                .setAcceptableRecoveryLag(steps.recoveryLag(group.groupId()))
                .setEndpointInformationEpoch(group.endpointsEpoch());
        Map<TaskKey, Set<Integer>> assigned = Reconciler.partitions(holding.assigned());
        // A member that reports other tasks may have lost the response with its assignment.
        if (request.memberEpoch() == JOINING
                || !assigned.equals(Reconciler.partitions(before.holding().assigned()))
                || (owned != null && !owned.equals(assigned))) {
            response.setActiveTasks(taskIds(assigned, Role.ACTIVE))
                    .setStandbyTasks(taskIds(assigned, Role.STANDBY))
                    .setWarmupTasks(taskIds(assigned, Role.WARMUP));
        }
        return request.endpointInformationEpoch() == group.endpointsEpoch()
                ? response
                : response.setPartitionsByUserEndpoint(
                        QueryEndpoints.of(group, rules.image().topics()));
    }

    private static List<TaskIds> taskIds(Map<TaskKey, Set<Integer>> tasks, Role role) {
        return TaskKey.list(
                tasks,
                role,
                (id, partitions) -> new TaskIds().setSubtopologyId(id).setPartitions(partitions));
    }

    private List<StreamsGroupHeartbeatResponseData.Status> statuses(
            StreamsGroup group, StreamsMember member, TopologyLayout layout, short version) {
        List<StreamsGroupHeartbeatResponseData.Status> all = new ArrayList<>();
        if (member.topologyEpoch() < group.topology().epoch()) {
            all.add(status(
                    Status.STALE_TOPOLOGY,
                    "The member has topology epoch " + member.topologyEpoch() + ", and the group has "
                            + group.topology().epoch() + ". Upgrade this instance."));
        }
        if (!group.isRunning()) {
            all.add(
                    status(
                            Status.ASSIGNMENT_DELAYED,
                            "The group uses forwarded topics, and gets its tasks once it has left the source. See kagami mirrors describe."));
        } else if (!group.isAssigned()) {
            all.add(
                    status(
                            Status.ASSIGNMENT_DELAYED,
                            "The next assignment waits for streams.initial.rebalance.delay.ms or streams.assignment.interval.ms."));
        }
        if (!layout.isReady()) {
            all.add(layout.problem());
        }
        String shutdownBy = reportsOf(group.groupId()).shutdownBy();
        if (shutdownBy != null) {
            all.add(status(
                    Status.SHUTDOWN_APPLICATION,
                    "Member " + shutdownBy + " has requested that the whole application shuts down."));
        }
        List<String> tags =
                rules.limits().settings().list(GroupKey.STREAMS_RACK_TAGS, rules.ownSettings(group.groupId())).stream()
                        .filter(tag -> !member.tags().containsKey(tag))
                        .toList();
        if (version >= CLIENT_TAGS_STATUS_FROM && !tags.isEmpty()) {
            all.add(status(
                    Status.MISSING_CLIENT_TAGS,
                    "Set client.tag.<key> for " + TopologyLayout.named(tags)
                            + ", which streams.rack.aware.assignment.tags lists."));
        }
        return all;
    }

    private static StreamsGroupHeartbeatResponseData.Status status(Status status, String detail) {
        return new StreamsGroupHeartbeatResponseData.Status()
                .setStatusCode(status.code())
                .setStatusDetail(detail);
    }

    /** Null if there is no such streams group. */
    public DescribedGroup describe(String groupId) {
        StreamsGroup group = get(groupId);
        return group == null ? null : StreamsGroupDescription.of(group, steps.layout(group), reportsOf(groupId));
    }
}
