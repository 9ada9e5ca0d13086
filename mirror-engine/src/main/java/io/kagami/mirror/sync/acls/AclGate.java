package io.kagami.mirror.sync.acls;

import io.kagami.protocol.status.Notice;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Lets a start wait for the source's ACLs, so that no topic is readable before the DENYs that are older than it. */
public interface AclGate {
    /** Runs no round, because a dry run must change no ACL. */
    AclGate NONE = topics -> CompletableFuture.completedFuture(true);

    /**
     * Runs a round that begins after this call, and treats these topics as mirrored in it.
     *
     * @return false if the round failed, and true at once if the mirror syncs no ACLs
     */
    CompletableFuture<Boolean> afterRound(Collection<String> topics);

    /** Why the mirror may not take further topics: their copies would be more open than the source. */
    default CompletableFuture<Optional<Notice>> refusal() {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /** Fails with the {@link #refusal} of a whole command, which includes the lines for the server file. */
    default CompletableFuture<Void> admit() {
        return CompletableFuture.completedFuture(null);
    }
}
