package io.kagami.protocol;

import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.BumpLeaderEpochsRequest;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorLeftOut;
import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.MirrorMessages.MirrorLoss;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.MirroredCut;
import io.kagami.protocol.MirrorMessages.MirroredPosition;
import io.kagami.protocol.MirrorMessages.NodeMessage;
import io.kagami.protocol.MirrorMessages.NodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.NodeMessagesResponse;
import io.kagami.protocol.MirrorMessages.PartitionEpochsResponse;
import io.kagami.protocol.MirrorMessages.PatternMatch;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.PollNodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.PollNodeMessagesResponse;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.ReadMirrorOffsetsRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorOffsetsResponse;
import io.kagami.protocol.MirrorMessages.ReadMirrorStatesRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorStatesResponse;
import io.kagami.protocol.MirrorMessages.SourceCheck;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.MirrorMessages.WriteMirrorStatesRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Readable;

/** Field by field: the layout of every private body. Reading and writing stand side by side; the order is the wire order. */
final class PrivateBodies {
    private PrivateBodies() {}

    static Class<? extends Body> type(PrivateApi api, boolean request) {
        return switch (api) {
            case CREATE_CLUSTER_MIRROR -> request ? CreateClusterMirrorRequest.class : MirrorResponse.class;
            case ALTER_CLUSTER_MIRROR -> request ? AlterClusterMirrorRequest.class : MirrorResponse.class;
            case NODE_MESSAGES, NODE_CALLS -> request ? NodeMessagesRequest.class : NodeMessagesResponse.class;
            case POLL_NODE_MESSAGES -> request ? PollNodeMessagesRequest.class : PollNodeMessagesResponse.class;
            case DELETE_CLUSTER_MIRROR -> request ? DeleteClusterMirrorRequest.class : MirrorResponse.class;
            case START_MIRROR_TOPICS,
                    STOP_MIRROR_TOPICS,
                    PAUSE_MIRROR_TOPICS,
                    RESUME_MIRROR_TOPICS,
                    RECOVER_MIRROR_TOPICS -> request ? MirrorTopicsRequest.class : MirrorResponse.class;
            case LIST_CLUSTER_MIRRORS -> request ? ListClusterMirrorsRequest.class : ListClusterMirrorsResponse.class;
            case READ_MIRROR_LEDGER -> request ? ReadMirrorLedgerRequest.class : ReadMirrorLedgerResponse.class;
            case DESCRIBE_CLUSTER_MIRRORS ->
                request ? DescribeClusterMirrorsRequest.class : DescribeClusterMirrorsResponse.class;
            case READ_MIRROR_STATES -> request ? ReadMirrorStatesRequest.class : ReadMirrorStatesResponse.class;
            case WRITE_MIRROR_STATES -> request ? WriteMirrorStatesRequest.class : PartitionEpochsResponse.class;
            case READ_MIRROR_OFFSETS -> request ? ReadMirrorOffsetsRequest.class : ReadMirrorOffsetsResponse.class;
            case BUMP_LEADER_EPOCHS -> request ? BumpLeaderEpochsRequest.class : PartitionEpochsResponse.class;
            case PLAN_CLUSTER_MIRROR -> request ? PlanClusterMirrorRequest.class : PlanClusterMirrorResponse.class;
            case CHECK_CLUSTER_MIRROR -> request ? MirrorTopicsRequest.class : CheckClusterMirrorResponse.class;
            case VERIFY_MIRROR_TOPICS -> request ? MirrorTopicsRequest.class : VerifyMirrorTopicsResponse.class;
            case VERIFY_MIRROR_RECORDS ->
                request ? VerifyMirrorRecordsRequest.class : VerifyMirrorRecordsResponse.class;
        };
    }

    static Body decode(PrivateApi api, boolean request, Readable readable) {
        BodyReader in = new BodyReader(
                readable,
                request ? DecodeBudget.request(readable.remaining()) : DecodeBudget.response(readable.remaining()));
        Class<? extends Body> type = type(api, request);
        Body body = BrokerBodies.decode(type, in);
        if (body == null) {
            body = InspectionBodies.decode(type, in);
        }
        if (body != null) {
            in.tags();
            return body;
        }
        if (type == CreateClusterMirrorRequest.class) {
            body = new CreateClusterMirrorRequest(in.string(), configs(in));
        } else if (type == AlterClusterMirrorRequest.class) {
            body = new AlterClusterMirrorRequest(in.string(), configs(in));
        } else if (type == NodeMessagesRequest.class) {
            body = new NodeMessagesRequest(in.nullableString(), in.int16(), in.list(in::bytes));
        } else if (type == NodeMessagesResponse.class) {
            body = new NodeMessagesResponse(in.int16(), in.nullableString(), in.nullableString());
        } else if (type == PollNodeMessagesRequest.class) {
            body = new PollNodeMessagesRequest(in.nullableString(), in.string(), in.int32());
        } else if (type == PollNodeMessagesResponse.class) {
            body = new PollNodeMessagesResponse(
                    in.int16(),
                    in.nullableString(),
                    in.list(() -> in.struct(() -> new NodeMessage(in.int16(), in.bytes()))));
        } else if (type == DeleteClusterMirrorRequest.class) {
            body = new DeleteClusterMirrorRequest(in.string());
        } else if (type == MirrorTopicsRequest.class) {
            body = topicsRequest(in);
        } else if (type == MirrorResponse.class) {
            body = new MirrorResponse(
                    in.int16(),
                    in.nullableString(),
                    in.list(() -> in.struct(() -> new TopicResult(in.string(), in.int16(), in.nullableString()))),
                    in.list(in::string));
        } else if (type == ListClusterMirrorsRequest.class) {
            body = new ListClusterMirrorsRequest();
        } else if (type == ListClusterMirrorsResponse.class) {
            body = new ListClusterMirrorsResponse(
                    in.int16(), in.nullableString(), in.list(() -> in.taggedStruct(() -> listing(in))));
        } else if (type == ReadMirrorLedgerRequest.class) {
            body = new ReadMirrorLedgerRequest(in.bool(), in.nullableString(), in.list(in::string), in.int64());
        } else if (type == ReadMirrorLedgerResponse.class) {
            body = new ReadMirrorLedgerResponse(in.int16(), in.nullableString(), in.list(in::string), in.int64());
        } else if (type == DescribeClusterMirrorsRequest.class) {
            return new DescribeClusterMirrorsRequest(
                    in.list(in::string), in.bool(), in.nullableString(), in.list(in::uuid), in.tagged(in::bool, false));
        } else {
            return new DescribeClusterMirrorsResponse(
                    in.int16(),
                    in.nullableString(),
                    in.nullableString(),
                    in.list(() -> in.taggedStruct(() -> description(in))),
                    in.list(() -> in.struct(() -> position(in))),
                    in.tagged(
                            () -> in.list(() ->
                                    in.struct(() -> new MirroredCut(in.uuid(), in.int32(), in.int64(), in.int64()))),
                            List.of()));
        }
        in.tags();
        return body;
    }

    static byte[] encode(Body body) {
        BodyWriter out = new BodyWriter();
        if (body instanceof CreateClusterMirrorRequest b) {
            out.string(b.mirror());
            configs(out, b.configs());
        } else if (body instanceof AlterClusterMirrorRequest b) {
            out.string(b.mirror());
            configs(out, b.changes());
        } else if (body instanceof NodeMessagesRequest b) {
            out.nullableString(b.clusterId());
            out.int16(b.kind());
            out.list(b.messages(), out::byteString);
        } else if (body instanceof NodeMessagesResponse b) {
            out.int16(b.errorCode());
            out.nullableString(b.errorMessage());
            out.nullableString(b.clusterId());
        } else if (body instanceof PollNodeMessagesRequest b) {
            out.nullableString(b.clusterId());
            out.string(b.mailbox());
            out.int32(b.maxWaitMs());
        } else if (body instanceof PollNodeMessagesResponse b) {
            out.int16(b.errorCode());
            out.nullableString(b.errorMessage());
            out.list(b.messages(), message -> {
                out.int16(message.kind());
                out.byteString(message.bytes());
                out.tags();
            });
        } else if (body instanceof DeleteClusterMirrorRequest b) {
            out.string(b.mirror());
        } else if (body instanceof MirrorTopicsRequest b) {
            topicsRequest(out, b);
        } else if (body instanceof MirrorResponse b) {
            out.int16(b.errorCode());
            out.nullableString(b.errorMessage());
            out.list(b.topics(), topic -> {
                out.string(topic.topic());
                out.int16(topic.errorCode());
                out.nullableString(topic.errorMessage());
                out.tags();
            });
            out.list(b.warnings(), out::string);
        } else if (body instanceof ListClusterMirrorsResponse b) {
            out.int16(b.errorCode());
            out.nullableString(b.errorMessage());
            out.list(b.mirrors(), mirror -> listing(out, mirror));
        } else if (body instanceof ReadMirrorLedgerRequest b) {
            out.bool(b.receipts());
            out.nullableString(b.mirror());
            out.list(b.topics(), out::string);
            out.int64(b.fromOffset());
        } else if (body instanceof ReadMirrorLedgerResponse b) {
            out.int16(b.errorCode());
            out.nullableString(b.errorMessage());
            out.list(b.texts(), out::string);
            out.int64(b.nextOffset());
        } else if (body instanceof DescribeClusterMirrorsRequest b) {
            out.list(b.mirrors(), out::string);
            out.bool(b.withPartitions());
            out.nullableString(b.sourceClusterId());
            out.list(b.topicIds(), out::uuid);
            out.tagged(b.checkSource(), field -> field.bool(true));
            return out.bytes();
        } else if (body instanceof DescribeClusterMirrorsResponse b) {
            out.int16(b.errorCode());
            out.nullableString(b.errorMessage());
            out.nullableString(b.clusterId());
            out.list(b.mirrors(), mirror -> description(out, mirror));
            out.list(b.positions(), position -> position(out, position));
            if (!b.cuts().isEmpty()) {
                out.tagged(field -> field.list(b.cuts(), cut -> cut(field, cut)));
                return out.bytes();
            }
        } else if (!(body instanceof ListClusterMirrorsRequest)
                && !BrokerBodies.encode(body, out)
                && !InspectionBodies.encode(body, out)) {
            throw new AssertionError(body.getClass());
        }
        out.tags();
        return out.bytes();
    }

    static MirrorTopicsRequest topicsRequest(BodyReader in) {
        return new MirrorTopicsRequest(in.string(), in.list(in::string), in.list(in::string), in.list(in::string));
    }

    static void topicsRequest(BodyWriter out, MirrorTopicsRequest request) {
        out.string(request.mirror());
        out.list(request.topics(), out::string);
        out.list(request.exclude(), out::string);
        out.list(request.options(), out::string);
    }

    static Map<String, String> configs(BodyReader in) {
        Map<String, String> configs = new LinkedHashMap<>();
        in.list(() -> in.struct(() -> {
            String key = in.string();
            if (configs.containsKey(key)) {
                throw new IllegalArgumentException("config " + key + " is given twice");
            }
            configs.put(key, in.nullableString());
            return key;
        }));
        return configs;
    }

    static void configs(BodyWriter out, Map<String, String> configs) {
        out.list(configs.entrySet(), entry -> {
            out.string(entry.getKey());
            out.nullableString(entry.getValue());
            out.tags();
        });
    }

    private static MirrorListing listing(BodyReader in) {
        return new MirrorListing(
                in.string(), in.int32(), in.nullableString(), in.nullableString(), in.tagged(in::string, null));
    }

    private static void listing(BodyWriter out, MirrorListing mirror) {
        out.string(mirror.mirror());
        out.int32(mirror.topics());
        out.nullableString(mirror.sourceClusterId());
        out.nullableString(mirror.sourceBootstrapServers());
        out.tagged(mirror.sourceStatus() != null, field -> field.string(mirror.sourceStatus()));
    }

    private static MirrorDescription description(BodyReader in) {
        return new MirrorDescription(
                in.string(),
                in.int16(),
                in.nullableString(),
                in.nullableString(),
                in.nullableString(),
                in.nullableString(),
                in.list(() -> in.struct(() -> new MirrorTopicDescription(
                        in.string(),
                        in.uuid(),
                        in.nullableString(),
                        in.list(in::string),
                        in.list(() -> in.taggedStruct(() -> partition(in)))))),
                in.list(() -> in.struct(() -> new MirrorSync(
                        in.string(), in.string(), in.nullableString(), in.int64(), in.list(in::string)))),
                in.int32(),
                in.list(() -> in.struct(() -> new MirrorLoss(in.string(), in.int64()))),
                in.tagged(() -> check(in), null));
    }

    private static void description(BodyWriter out, MirrorDescription mirror) {
        out.string(mirror.mirror());
        out.int16(mirror.errorCode());
        out.nullableString(mirror.errorMessage());
        out.nullableString(mirror.sourceClusterId());
        out.nullableString(mirror.sourceBootstrapServers());
        out.nullableString(mirror.sourceStatus());
        out.list(mirror.topics(), topic -> {
            out.string(topic.topic());
            out.uuid(topic.topicId());
            out.nullableString(topic.desiredState());
            out.list(topic.originPath(), out::string);
            out.list(topic.partitions(), partition -> partition(out, partition));
            out.tags();
        });
        out.list(mirror.syncs(), sync -> {
            out.string(sync.name());
            out.string(sync.state());
            out.nullableString(sync.errorMessage());
            out.int64(sync.lastSuccessAgoMs());
            out.list(sync.notes(), out::string);
            out.tags();
        });
        out.int32(mirror.retryAttemptsMax());
        out.list(mirror.losses(), loss -> {
            out.string(loss.kind());
            out.int64(loss.entries());
            out.tags();
        });
        out.tagged(mirror.check() != null, field -> check(field, mirror.check()));
    }

    private static SourceCheck check(BodyReader in) {
        return in.struct(() -> new SourceCheck(
                in.list(() ->
                        in.struct(() -> new PatternMatch(in.string(), in.string(), in.int32(), in.list(in::string)))),
                in.list(in::string)));
    }

    private static void check(BodyWriter out, SourceCheck check) {
        out.list(check.matches(), match -> {
            out.string(match.key());
            out.string(match.pattern());
            out.int32(match.count());
            out.list(match.examples(), out::string);
            out.tags();
        });
        out.list(check.warnings(), out::string);
        out.tags();
    }

    static MirroredPosition position(BodyReader in) {
        return new MirroredPosition(
                in.uuid(), in.int32(), in.nullableString(), in.int32(), in.int64(), in.int64(), in.int64());
    }

    static void position(BodyWriter out, MirroredPosition position) {
        out.uuid(position.topicId());
        out.int32(position.partition());
        out.nullableString(position.mirror());
        out.int32(position.epoch());
        out.int64(position.endOffset());
        out.int64(position.stopId());
        out.int64(position.stoppedAtMs());
        out.tags();
    }

    private static void cut(BodyWriter out, MirroredCut cut) {
        out.uuid(cut.topicId());
        out.int32(cut.partition());
        out.int64(cut.offset());
        out.int64(cut.atMs());
        out.tags();
    }

    private static MirrorPartitionDescription partition(BodyReader in) {
        return new MirrorPartitionDescription(
                in.int32(),
                in.nullableString(),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int32(),
                in.nullableString(),
                in.tagged(() -> new MirrorLeftOut(in.string(), in.int64(), in.int64(), in.bool()), null));
    }

    private static void partition(BodyWriter out, MirrorPartitionDescription partition) {
        out.int32(partition.partition());
        out.nullableString(partition.state());
        out.int64(partition.sourceStartOffset());
        out.int64(partition.sourceOffset());
        out.int64(partition.destinationStartOffset());
        out.int64(partition.destinationOffset());
        out.int64(partition.lag());
        out.int64(partition.lagBytes());
        out.int64(partition.lagMs());
        out.int64(partition.measuredAgoMs());
        out.int64(partition.mirroredBytes());
        out.int32(partition.retryAttempt());
        out.nullableString(partition.errorMessage());
        MirrorLeftOut leftOut = partition.leftOut();
        out.tagged(leftOut != null, field -> {
            field.string(leftOut.startPosition());
            field.int64(leftOut.startOffset());
            field.int64(leftOut.endOffset());
            field.bool(leftOut.compacted());
        });
    }
}
