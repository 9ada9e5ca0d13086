package io.kagami.mirror.sync.acls;

import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/** Lets a start wait for the source's ACLs, so that no topic is readable before the DENYs that are older than it. */
public interface AclRounds {
    /** Runs no round, because a dry run must change no ACL. */
    AclRounds NONE = topics -> CompletableFuture.completedFuture(true);

    /**
     * Runs a round that begins after this call, and treats these topics as mirrored in it.
     *
     * @return false if the round failed, and true at once if the mirror syncs no ACLs
     */
    CompletableFuture<Boolean> afterRound(Collection<String> topics);
}
