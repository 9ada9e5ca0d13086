package io.kagami.sim.forward;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.WriteFault;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The source has accepted a forwarded write, but the mirror passes its offsets without a copy. */
class SkippedWriteTest {
    @ParameterizedTest
    @CsvSource({
        "QUARANTINED, NOT_IDEMPOTENT, NONE",
        "RETENTION_GAP, JAVA, NONE",
        "QUARANTINED, JAVA, LOST_RESPONSE",
    })
    void aSkippedWriteIsSentAgain(LedgerEntry.Kind loss, Producer.Kind kind, WriteFault fault) {
        ForwardWorld.simulate(world -> skipWrite(world, loss, kind, fault));
    }

    static void skipWrite(ForwardWorld world, LedgerEntry.Kind loss, Producer.Kind kind, WriteFault fault) {
        ok(world.operator.alter("bad.batch.policy", "quarantine"));
        world.forward();
        Producer producer = world.newProducer(kind);
        producer.recoversSequence = true;
        producer.write(1);
        world.flush();
        // The retry after a lost response arrives when the mirror has passed the batch.
        producer.delayResponses(fault == WriteFault.NONE ? 0 : 1_200);
        world.failNextWrite(fault);

        SourceLog log = world.log(0);
        long skipped = log.end;
        log.delayMs = 5_000;
        Write write = producer.write(0);
        world.mirror.await("the write on the source", () -> log.shown() > skipped);
        if (loss == LedgerEntry.Kind.QUARANTINED) {
            byte[] batch = log.history.lastEntry().getValue().bytes();
            batch[batch.length - 1] ^= 1;
        } else {
            log.trim(log.end);
        }
        world.source.produce(log);
        log.delayMs = 0;

        world.flush();
        world.requireWritten();
        assertThat(world.mirror.ledger()).extracting(LedgerEntry::kind).contains(loss);
        assertThat(write.offset).isGreaterThan(skipped);
    }
}
