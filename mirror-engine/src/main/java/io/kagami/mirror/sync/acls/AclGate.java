package io.kagami.mirror.sync.acls;

import io.kagami.protocol.status.Notice;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Keeps a start from making a copy that is more open than its source. */
public interface AclGate extends AclRounds {
    /** For a plan, which starts nothing, and reports the refusal through {@link AclPreview}. */
    AclGate PREVIEW = new AclGate() {
        @Override
        public CompletableFuture<Boolean> afterRound(Collection<String> topics) {
            return NONE.afterRound(topics);
        }

        @Override
        public CompletableFuture<Optional<Notice>> refusal() {
            return CompletableFuture.completedFuture(Optional.empty());
        }

        @Override
        public CompletableFuture<Void> admit() {
            return CompletableFuture.failedFuture(new IllegalStateException("a plan starts no topic"));
        }
    };

    /** Why the mirror may not take further topics: their copies would be more open than the source. */
    CompletableFuture<Optional<Notice>> refusal();

    /** Fails with the {@link #refusal} of a whole command, which includes the lines for the server file. */
    CompletableFuture<Void> admit();
}
