package io.kagami.broker.metadata.core;

import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.MirrorOperation.Kind;
import io.kagami.protocol.status.MirrorOperation.State;
import io.kagami.protocol.status.Notice;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/** The running and recent operations of each mirror, in the order of their last records. Immutable. */
public record OperationTable(Map<String, List<StoredOperation>> byMirror) {
    public static final OperationTable EMPTY = new OperationTable(Map.of());

    /** Per mirror. */
    static final int ENDED_MAX = 20;
    /** The encoded size of a mirror's running operations, beyond which no other is accepted. */
    static final int RUNNING_BYTES_MAX = 4 << 20;

    static final int RUNNING_MAX = 1_000;

    public List<StoredOperation> of(String mirror) {
        return byMirror.getOrDefault(mirror, List.of());
    }

    /** Names an operation of any mirror that starts a push of the topic. */
    Optional<Notice> startingPushOf(String topic) {
        return byMirror.entrySet().stream()
                .flatMap(mirror ->
                        StoredOperation.startingPush(mirror.getKey(), mirror.getValue().stream(), topic).stream())
                .findFirst();
    }

    /** Null if the record may be applied. */
    static Refusal check(ClusterState state, MirrorRecord.OperationStored record) {
        if (state.coordinatorTerm(record.mirror()) != record.term()) {
            return Refusal.of(Errors.NOT_COORDINATOR, "the mirror has a new coordinator");
        }
        if (record.operation().hasEnded()) {
            return null;
        }
        List<StoredOperation> running = state.operations().of(record.mirror()).stream()
                .filter(each -> !each.hasEnded())
                .toList();
        ByteWriter out = new ByteWriter();
        running.forEach(each -> write(out, each));
        return running.size() < RUNNING_MAX && out.toBytes().length < RUNNING_BYTES_MAX
                ? null
                : Refusal.of(
                        Errors.THROTTLING_QUOTA_EXCEEDED,
                        "Too many operations of this mirror are running. Retry when some have ended; the mirrors operations command lists them.");
    }

    /** The first request and the first result for an id are final, so a proposal can be repeated. */
    OperationTable with(String mirror, StoredOperation operation, long index) {
        List<StoredOperation> all = new ArrayList<>(of(mirror));
        Predicate<StoredOperation> same =
                each -> each.status().id().equals(operation.status().id());
        if (all.stream().filter(same).anyMatch(each -> each.hasEnded() || !operation.hasEnded())) {
            return this;
        }
        all.removeIf(same);
        all.add(new StoredOperation(operation.status(), operation.request(), index));
        List<StoredOperation> ended =
                all.stream().filter(StoredOperation::hasEnded).toList();
        if (ended.size() > ENDED_MAX) {
            all.remove(ended.get(0));
        }
        return replace(mirror, List.copyOf(all));
    }

    /** @param operations null removes the mirror */
    OperationTable replace(String mirror, List<StoredOperation> operations) {
        Map<String, List<StoredOperation>> changed = new TreeMap<>(byMirror);
        changed.compute(mirror, (name, before) -> operations);
        return new OperationTable(Collections.unmodifiableMap(changed));
    }

    void write(ByteWriter out) {
        out.list(byMirror.keySet(), mirror -> out.string(mirror).list(of(mirror), each -> write(out, each)));
    }

    static OperationTable read(ByteReader in) {
        Map<String, List<StoredOperation>> byMirror = new TreeMap<>();
        in.list(() -> byMirror.put(in.string(), List.copyOf(in.list(() -> readOperation(in)))));
        return new OperationTable(Collections.unmodifiableMap(byMirror));
    }

    static void write(ByteWriter out, StoredOperation operation) {
        MirrorOperation status = operation.status();
        out.int64(operation.index())
                .string(status.id())
                .string(status.kind().name())
                .int64(status.createdAtMs());
        out.string(status.state().name()).int32(status.done()).int32(status.total());
        if (operation.hasEnded()) {
            MirrorResponse result = status.result();
            out.int16(result.errorCode()).string(result.errorMessage());
            out.list(
                    result.topics(),
                    each -> out.string(each.topic())
                            .int16(each.errorCode())
                            .string(each.errorMessage())
                            .list(
                                    each.causes(),
                                    cause -> out.string(cause.code()).strings(cause.values()))
                            .list(Stream.ofNullable(each.loss()).toList(), loss -> writeLoss(out, loss)));
            out.list(result.warnings(), out::string);
        } else {
            TopicRequest selection = operation.request().selection();
            out.list(selection.topics(), out::string).list(selection.exclude(), out::string);
            ClusterRecordCodec.write(out, selection.permits());
            out.int64(operation.request().timeoutMs());
            if (selection.permits().contains(Permit.OFFSET_GAP)) {
                out.int64(operation.request().offsetGap());
            }
            if (selection.permits().contains(Mark.TO_POINT)) {
                out.int64(operation.request().toTimeMs());
            }
            if (selection.permits().contains(Permit.SOURCE_CONFIG)) {
                out.strings(operation.request().credentials());
            }
        }
    }

    static StoredOperation readOperation(ByteReader in) {
        long index = in.int64();
        MirrorOperation status = new MirrorOperation(
                in.string(),
                Kind.valueOf(in.string()),
                in.int64(),
                State.valueOf(in.string()),
                in.int32(),
                in.int32(),
                0,
                null,
                null);
        if (status.state().isFinal()) {
            MirrorResponse result = new MirrorResponse(
                    in.int16(),
                    in.string(),
                    in.list(() -> new TopicResult(
                            in.string(),
                            in.int16(),
                            in.string(),
                            in.list(() -> new Notice(in.string(), in.strings())),
                            in.list(() -> readLoss(in)).stream().findFirst().orElse(null))),
                    in.list(in::string),
                    status.id());
            return new StoredOperation(status.withResult(result), null, index);
        }
        TopicRequest selection =
                new TopicRequest(in.list(in::string), in.list(in::string), ClusterRecordCodec.readPermits(in));
        long timeoutMs = in.int64();
        long offsetGap = selection.permits().contains(Permit.OFFSET_GAP) ? in.int64() : 0;
        long toTimeMs = selection.permits().contains(Mark.TO_POINT) ? in.int64() : 0;
        Map<String, String> credentials = selection.permits().contains(Permit.SOURCE_CONFIG) ? in.strings() : Map.of();
        return new StoredOperation(
                status,
                new OperationRequest(
                        status.id(), status.kind(), selection, timeoutMs, offsetGap, toTimeMs, credentials),
                index);
    }

    private static void writeLoss(ByteWriter out, FailoverLoss loss) {
        out.int64(loss.stoppedAtMs()).int8(loss.drained() ? 1 : 0).int64(loss.records());
        out.int8(loss.exact() ? 1 : 0).int64(loss.windowMs()).int32(loss.aborted());
    }

    private static FailoverLoss readLoss(ByteReader in) {
        return new FailoverLoss(in.int64(), in.int8() != 0, in.int64(), in.int8() != 0, in.int64(), in.int32());
    }
}
