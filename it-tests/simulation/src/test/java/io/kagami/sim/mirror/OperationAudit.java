package io.kagami.sim.mirror;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.world.Invariant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Checks the operations in the metadata against each other and against the responses to their commands. */
public final class OperationAudit {
    private final Auditor auditor;
    private final Map<String, StoredOperation> ended = new HashMap<>();
    private final Map<String, MirrorResponse> reported = new HashMap<>();

    private int lastNumber;

    OperationAudit(Auditor auditor) {
        this.auditor = auditor;
    }

    int nextNumber() {
        return ++lastNumber;
    }

    void onImage(ClusterImage image) {
        for (StoredOperation stored : image.operations().of(MirrorWorld.MIRROR)) {
            String id = stored.status().id();
            // A recovery of the quorum forgets the operations, so a command that is still waiting runs again.
            if (image.incidents().recoveryIndex() > 0) {
                continue;
            }
            StoredOperation first = stored.hasEnded() ? ended.putIfAbsent(id, stored) : ended.get(id);
            auditor.require(
                    first == null || image.index() < first.index() || first.equals(stored),
                    Invariant.OPERATIONS,
                    () -> first + " has become " + stored);
            compare(id);
        }
    }

    /** A response with an error or a warning of its own may precede the stored result. */
    void onResponse(String id, MirrorResponse response) {
        if (response.errorCode() == 0
                && response.warnings().size()
                        == response.notices().stream()
                                .filter(notice -> notice.is(StatusCode.USER_IMPORT_COPIES_FENCES))
                                .count()
                && auditor.image().incidents().recoveryIndex() == 0) {
            reported.put(id, response);
            compare(id);
        }
    }

    private void compare(String id) {
        if (ended.containsKey(id) && reported.containsKey(id)) {
            MirrorResponse stored = ended.get(id).status().result();
            MirrorResponse response = reported.remove(id);
            auditor.require(
                    (Operator.errorOf(stored) == 0) == (Operator.errorOf(response) == 0)
                            && response.topics().containsAll(stored.topics()),
                    Invariant.OPERATIONS,
                    () -> "operation " + id + " reported " + response + " and stored " + stored);
        }
    }

    public List<StoredOperation> running() {
        return running(MirrorWorld.MIRROR);
}

public List<StoredOperation> running(String mirror) {
return auditor.image().operations().of(mirror).stream()
                .filter(each -> !each.hasEnded())
                .toList();
    }
}
