package io.kagami.protocol;

import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MissingRecord;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.PlannedTopic;
import io.kagami.protocol.MirrorMessages.ReplicaFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.MirrorMessages.VerifyRange;
import java.util.List;

/** The part of {@link PrivateBodies} for plans, checks and verifications. */
final class InspectionBodies {
    private InspectionBodies() {}

    /** Null when the type is none of these. */
    static Body decode(Class<? extends Body> type, BodyReader in) {
        if (type == PlanClusterMirrorRequest.class) {
            return new PlanClusterMirrorRequest(PrivateBodies.topicsRequest(in), PrivateBodies.configs(in));
        } else if (type == PlanClusterMirrorResponse.class) {
            return new PlanClusterMirrorResponse(
                    in.int16(),
                    in.nullableString(),
                    in.nullableString(),
                    in.int32(),
                    in.int32(),
                    in.string(),
                    in.list(() -> in.struct(
                            () -> new PlannedTopic(in.string(), in.string(), in.int32(), in.int64(), in.string()))),
                    findings(in));
        } else if (type == CheckClusterMirrorResponse.class) {
            return new CheckClusterMirrorResponse(
                    in.int16(), in.nullableString(), in.int32(), in.int32(), in.int64(), findings(in));
        } else if (type == VerifyMirrorTopicsResponse.class) {
            return new VerifyMirrorTopicsResponse(
                    in.int16(),
                    in.nullableString(),
                    in.list(() -> in.struct(() -> new VerifyRange(
                            in.string(), in.int32(), in.int64(), in.int64(), in.int64(), in.int64(), in.int64()))),
                    findings(in));
        } else if (type == VerifyMirrorRecordsRequest.class) {
            return new VerifyMirrorRecordsRequest(
                    in.string(),
                    in.string(),
                    in.int32(),
                    in.int64(),
                    in.int64(),
                    in.int32(),
                    in.list(in::int32),
                    missing(in),
                    in.bool(),
                    in.bool());
        } else if (type == VerifyMirrorRecordsResponse.class) {
            return new VerifyMirrorRecordsResponse(
                    in.int16(),
                    in.nullableString(),
                    in.int64(),
                    in.int64(),
                    in.int64(),
                    in.int32(),
                    in.int32(),
                    in.int32(),
                    in.list(() -> in.struct(() -> new ReplicaFinding(in.int32(), in.bool(), in.int64(), in.string()))),
                    in.int64(),
                    missing(in));
        }
        return null;
    }

    /** False when the body is none of these. */
    static boolean encode(Body body, BodyWriter out) {
        if (body instanceof PlanClusterMirrorRequest b) {
            PrivateBodies.topicsRequest(out, b.start());
            PrivateBodies.configs(out, b.configs());
        } else if (body instanceof PlanClusterMirrorResponse b) {
            plan(out, b);
        } else if (body instanceof CheckClusterMirrorResponse b) {
            out.int16(b.errorCode());
            out.nullableString(b.errorMessage());
            out.int32(b.topics());
            out.int32(b.partitions());
            out.int64(b.lagMs());
            findings(out, b.findings());
        } else if (body instanceof VerifyMirrorTopicsResponse b) {
            out.int16(b.errorCode());
            out.nullableString(b.errorMessage());
            out.list(b.ranges(), range -> range(out, range));
            findings(out, b.findings());
        } else if (body instanceof VerifyMirrorRecordsRequest b) {
            out.string(b.mirror());
            out.string(b.topic());
            out.int32(b.partition());
            out.int64(b.fromOffset());
            out.int64(b.toOffset());
            out.int32(b.maxBytes());
            out.list(b.skippedReplicas(), out::int32);
            missing(out, b.missing());
            out.bool(b.keysOnly());
            out.bool(b.compacted());
        } else if (body instanceof VerifyMirrorRecordsResponse b) {
            records(out, b);
        } else {
            return false;
        }
        return true;
    }

    private static void plan(BodyWriter out, PlanClusterMirrorResponse plan) {
        out.int16(plan.errorCode());
        out.nullableString(plan.errorMessage());
        out.nullableString(plan.sourceClusterId());
        out.int32(plan.sourceBrokers());
        out.int32(plan.replicationFactor());
        out.string(plan.startPosition());
        out.list(plan.topics(), topic -> {
            out.string(topic.topic());
            out.string(topic.action());
            out.int32(topic.partitions());
            out.int64(topic.bytes());
            out.string(topic.detail());
            out.tags();
        });
        findings(out, plan.findings());
    }

    private static void range(BodyWriter out, VerifyRange range) {
        out.string(range.topic());
        out.int32(range.partition());
        out.int64(range.startOffset());
        out.int64(range.endOffset());
        out.int64(range.sourceStartOffset());
        out.int64(range.sourceEndOffset());
        out.int64(range.sizeBytes());
        out.tags();
    }

    private static void records(BodyWriter out, VerifyMirrorRecordsResponse response) {
        out.int16(response.errorCode());
        out.nullableString(response.errorMessage());
        out.int64(response.firstOffset());
        out.int64(response.nextOffset());
        out.int64(response.bytes());
        out.int32(response.compactedBatches());
        out.int32(response.throttleMs());
        out.int32(response.equalReplicas());
        out.list(response.findings(), finding -> {
            out.int32(finding.broker());
            out.bool(finding.differs());
            out.int64(finding.offset());
            out.string(finding.text());
            out.tags();
        });
        out.int64(response.sourceEndOffset());
        missing(out, response.missing());
    }

    private static List<MissingRecord> missing(BodyReader in) {
        return in.list(() -> in.struct(() -> new MissingRecord(in.int32(), in.int64(), in.int32())));
    }

    private static void missing(BodyWriter out, List<MissingRecord> missing) {
        out.list(missing, record -> {
            out.int32(record.broker());
            out.int64(record.offset());
            out.int32(record.keyHash());
            out.tags();
        });
    }

    private static List<MirrorFinding> findings(BodyReader in) {
        return in.list(() -> in.struct(
                () -> new MirrorFinding(Severity.valueOf(in.string()), in.string(), in.nullableString(), in.string())));
    }

    private static void findings(BodyWriter out, List<MirrorFinding> findings) {
        out.list(findings, finding -> {
            out.string(finding.severity().name());
            out.string(finding.kind());
            out.nullableString(finding.topic());
            out.string(finding.text());
            out.tags();
        });
    }
}
