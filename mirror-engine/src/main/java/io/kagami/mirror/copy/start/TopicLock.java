package io.kagami.mirror.copy.start;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.acls.AclPlan;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.acl.AclOwners;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Starts a topic whose ACLs could not be synced behind a DENY for everyone. The next successful round removes it. */
final class TopicLock {
    private static final String NOTE =
            "only super users have access until the source's ACLs can be synced; the mirrors describe command shows why they cannot";

    private TopicLock() {}

    /** @param start stores the start */
    static CompletableFuture<TopicResult> startWith(
            boolean aclsSynced, MirrorContext mirror, String topic, Supplier<CompletableFuture<TopicResult>> start) {
        if (aclsSynced) {
            return start.get();
        }
        AclPlan.Change lock = new AclPlan.Change(AclOwners.LOCK, List.of(AclOwners.lockOf(topic)), List.of());
        return Stages.branch(
                mirror.flow().on(mirror.cluster().acls().alter(mirror.name(), lock)),
                locked -> start.get()
                        .thenApply(
                                result -> result.errorCode() == 0 ? new TopicResult(topic, (short) 0, NOTE) : result),
                failure -> completedFuture(new TopicResult(
                        topic,
                        TopicResults.failed(topic, failure).errorCode(),
                        "not started, because the source's ACLs cannot be synced and the topic cannot be locked: "
                                + Texts.reason(failure))));
    }
}
