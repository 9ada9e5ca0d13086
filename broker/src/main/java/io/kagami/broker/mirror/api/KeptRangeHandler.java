package io.kagami.broker.mirror.api;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.mirror.kept.KeptReads;
import io.kagami.broker.mirror.kept.ProduceJournals;
import io.kagami.broker.network.Access;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesRequest;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeRequest;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeResponse;
import io.kagami.protocol.MirrorMessages.ReadProduceJournalsResponse;
import io.kagami.protocol.MirrorMessages.WriteProduceJournalRequest;
import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.status.ListedRange;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/** The APIs of {@code kagami salvage}. A client that may not read the name of a range's topic gets the responses for a range that does not exist. */
public record KeptRangeHandler(KeptReads ranges, ProduceJournals journals) {
    private static final int JOURNAL_NAME_MAX = 400;

    CompletionStage<DescribeKeptRangesResponse> describe(DescribeKeptRangesRequest request, Access access) {
        Stream<KeptRange> found = request.ranges().isEmpty()
                ? ranges.all().stream()
                        .filter(range -> access.allows(
                                AclOperation.READ,
                                AclResource.TOPIC,
                                range.origin().topic()))
                : request.ranges().stream().distinct().flatMap(name -> readable(name, access).stream());
        return completedFuture(new DescribeKeptRangesResponse(
                (short) 0, null, found.map(KeptRangeHandler::listed).toList()));
    }

    private static ListedRange listed(KeptRange range) {
        MirrorPartition origin = range.origin();
        return new ListedRange(
                range.name(),
                range.fromOffset(),
                range.toOffset(),
                origin.mirror(),
                origin.topic(),
                origin.topicId(),
                origin.partition(),
                range.cause(),
                range.records(),
                range.isCounted(),
                range.tally().bytes(),
                range.purpose().equals(KeptRange.Purpose.DUPLICATE),
                range.begunAtMs());
    }

    CompletionStage<ReadKeptRangeResponse> read(ReadKeptRangeRequest request, Access access) {
        return ranges.read(require(request.range(), access).name(), request.offset())
                .thenApply(page -> new ReadKeptRangeResponse((short) 0, null, page.batches(), page.nextOffset()));
    }

    CompletionStage<ReadProduceJournalsResponse> readJournals(ReadKeptRangeRequest request, Access access) {
        return journals.read(require(request.range(), access).origin(), request.offset())
                .thenApply(page -> new ReadProduceJournalsResponse((short) 0, null, page.pieces(), page.endOffset()));
    }

    /** A journal makes the command skip records, so only a writer of its target topic may change it. */
    CompletionStage<MirrorResponse> writeJournal(WriteProduceJournalRequest request, Access access) {
        KeptRange range = require(request.range(), access);
        int slash = request.journal().indexOf('/');
        MirrorHandler.require(
                slash > 0
                        && request.journal().length() <= JOURNAL_NAME_MAX
                        && request.offset() >= 0
                        && request.position() >= 0
                        && request.bytes().remaining() <= ProduceJournals.PIECE_BYTES_MAX,
                "A journal's name must be TOPIC/NAME with at most " + JOURNAL_NAME_MAX
                        + " characters, its offset and position must not be negative, and a piece has at most "
                        + ProduceJournals.PIECE_BYTES_MAX + " bytes.");
        String target = request.journal().substring(0, slash);
        if (!access.check(AclOperation.WRITE, AclResource.TOPIC, target)) {
            throw new Refused(
                    Errors.TOPIC_AUTHORIZATION_FAILED.code(),
                    "producing kept records needs WRITE on topic " + Printable.of(target)
                            + " in the cluster that keeps them; add that ACL");
        }
        return journals.append(range.origin(), request.offset(), request.journal(), request.position(), request.bytes())
                .thenApply(appended -> new MirrorResponse((short) 0, null, List.of(), List.of()));
    }

    private Optional<KeptRange> readable(String name, Access access) {
        return ranges.find(name)
                .filter(range -> access.check(
                        AclOperation.READ, AclResource.TOPIC, range.origin().topic()));
    }

    private KeptRange require(String name, Access access) {
        return readable(name, access)
                .orElseThrow(() -> new Refused(
                        Errors.RESOURCE_NOT_FOUND.code(),
                        "the kept range no longer exists, or you lack READ on its topic"));
    }
}
