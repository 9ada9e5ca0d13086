package io.kagami.broker.api.guard;

import static io.kagami.protocol.acl.AclResource.CLUSTER_MIRROR;
import static io.kagami.protocol.acl.AclResource.TOPIC;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.CLUSTER_ACTION;
import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;

import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.mirror.MirrorKey;
import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.PrivateMessages;
import io.kagami.protocol.acl.Acl;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Guards of the mirror requests. Whoever chooses the source of an ACL sync can grant any right, so that also needs the right to create ACLs. */
final class MirrorGuards {

    private static final String ACLS_EXCLUDE = MirrorKey.ACLS_EXCLUDE.key();

    private MirrorGuards() {}

    static Guard of(PrivateApi api) {
        return switch (api) {
            case CREATE_CLUSTER_MIRROR ->
                call -> call.require(
                        CREATE,
                        CLUSTER_MIRROR,
                        call.body(CreateClusterMirrorRequest.class).mirror(),
                        MirrorGuards::create);
            // MirrorAlteration checks the further right that a change to an ACL sync needs.
            case ALTER_CLUSTER_MIRROR ->
                Guard.single(
                        ALTER_CONFIGS,
                        CLUSTER_MIRROR,
                        AlterClusterMirrorRequest.class,
                        AlterClusterMirrorRequest::mirror);
            case DELETE_CLUSTER_MIRROR ->
                Guard.single(
                        DELETE, CLUSTER_MIRROR, DeleteClusterMirrorRequest.class, DeleteClusterMirrorRequest::mirror);
            case START_MIRROR_TOPICS,
                    STOP_MIRROR_TOPICS,
                    PAUSE_MIRROR_TOPICS,
                    RESUME_MIRROR_TOPICS,
                    RECOVER_MIRROR_TOPICS,
                    VERIFY_MIRROR_TOPICS ->
                Guard.single(ALTER, CLUSTER_MIRROR, MirrorTopicsRequest.class, MirrorTopicsRequest::mirror);
            case VERIFY_MIRROR_RECORDS ->
                Guard.single(
                        ALTER, CLUSTER_MIRROR, VerifyMirrorRecordsRequest.class, VerifyMirrorRecordsRequest::mirror);
            case CHECK_CLUSTER_MIRROR ->
                Guard.single(DESCRIBE, CLUSTER_MIRROR, MirrorTopicsRequest.class, MirrorTopicsRequest::mirror);
            case PLAN_CLUSTER_MIRROR -> MirrorGuards::plan;
            case LIST_CLUSTER_MIRRORS -> Guard.IN_HANDLER;
            case NODE_MESSAGES, POLL_NODE_MESSAGES ->
                Guard.OPEN; // refused on all listeners but the controller listener, which checks it
            case DESCRIBE_CLUSTER_MIRRORS -> MirrorGuards::describe;
            case READ_MIRROR_LEDGER -> MirrorGuards::readLedger;
            case READ_MIRROR_STATES, WRITE_MIRROR_STATES, READ_MIRROR_OFFSETS, BUMP_LEADER_EPOCHS, NODE_CALLS ->
                Guard.cluster(CLUSTER_ACTION);
        };
    }

    private static CompletionStage<ApiMessage> create(Call call) {
        Map<String, String> configs =
                call.body(CreateClusterMirrorRequest.class).configs();
        if (call.access().allowsOnCluster(ALTER) || Acl.WILDCARD.equals(configs.get(ACLS_EXCLUDE))) {
            return call.proceed();
        }
        configs.put(ACLS_EXCLUDE, Acl.WILDCARD);
        return call.proceed().thenApply(message -> {
            MirrorResponse response = (MirrorResponse) ((PrivateMessage) message).body();
            List<String> warnings = new ArrayList<>(response.warnings());
            if (response.errorCode() == 0) {
                warnings.add(
                        "this mirror does not sync ACLs, because that needs ALTER on the cluster; a user with that right can delete its config acls.exclude=*");
            }
            return PrivateMessages.response(
                    PrivateApi.CREATE_CLUSTER_MIRROR,
                    new MirrorResponse(response.errorCode(), response.errorMessage(), response.topics(), warnings));
        });
    }

    /** A plan needs the right of the command that it previews: with configs, it connects to a source of the caller's choice. */
    private static CompletionStage<ApiMessage> plan(Call call) {
        PlanClusterMirrorRequest body = call.body(PlanClusterMirrorRequest.class);
        return call.require(
                body.configs().isEmpty() ? ALTER : CREATE,
                CLUSTER_MIRROR,
                body.start().mirror(),
                Call::proceed);
    }

    /**
     * The handler leaves hidden mirrors out of a listing. A mirror that requests positions for a failback gets an error instead:
     * an incomplete response would hide a mirroring loop from it.
     */
    private static CompletionStage<ApiMessage> describe(Call call) {
        DescribeClusterMirrorsRequest body = call.body(DescribeClusterMirrorsRequest.class);
        for (String mirror : body.mirrors()) {
            if (!call.access().check(DESCRIBE, CLUSTER_MIRROR, mirror)) {
                return call.fail(Errors.CLUSTER_AUTHORIZATION_FAILED, call.denial(DESCRIBE, CLUSTER_MIRROR, mirror));
            }
        }
        for (TopicImage topic : body.topicIds().stream()
                .flatMap(id -> call.image().topic(id).stream())
                .toList()) {
            if (!call.access().check(DESCRIBE, TOPIC, topic.name())
                    || (topic.mirror() != null && !call.access().check(DESCRIBE, CLUSTER_MIRROR, topic.mirror()))) {
                return call.fail(
                        Errors.CLUSTER_AUTHORIZATION_FAILED,
                        Printable.of(call.session().principal())
                                + " needs DESCRIBE on each topic and on the mirror that it belongs to; grant it with kagami acls.");
            }
        }
        return call.proceed();
    }

    /** A filtered ledger would pass for one without losses, so reading all of it needs the right on all current mirrors. The handler filters deleted ones. */
    private static CompletionStage<ApiMessage> readLedger(Call call) {
        String mirror = call.body(ReadMirrorLedgerRequest.class).mirror();
        if (mirror != null) {
            return call.require(DESCRIBE, CLUSTER_MIRROR, mirror, Call::proceed);
        }
        return call.image().mirrors().keySet().stream()
                        .allMatch(each -> call.access().check(DESCRIBE, CLUSTER_MIRROR, each))
                ? call.proceed()
                : call.fail(
                        Errors.CLUSTER_AUTHORIZATION_FAILED,
                        "Reading the whole ledger needs DESCRIBE on every mirror; name one mirror instead.");
    }
}
