package io.kagami.log.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SequenceGateTest {
    /** Each step is a batch of one record that is admitted (+), refused (-), or admitted and then fails (!). {@code e} raises the epoch. */
    @ParameterizedTest
    @CsvSource({
        "-1, +0 +1 +2 +1 +3",
        "-1, !0 -1 -2 !0 -1 -2 +0 +1 +2",
        "-1, -1 -2 +0 +1",
        "-1, -7 -8 -8 +7 +8",
        "-1, -8 -7 +7 +8",
        "6, +7 !8 -9 +8 +9",
        "6, +5 +6 +7",
        "6, -8 +7 +8",
        "6, +7 e -1 +0 +1",
        "2147483646, +2147483647 +0 +1",
        "2147483646, !2147483647 -0 +2147483647",
        "-1, -2000000000 +2000000000 +2000000001"
    })
    void noBatchOvertakesItsPredecessor(int storedSequence, String steps) {
        ProducerEntry stored = storedSequence < 0
                ? ProducerEntry.unknown(1)
                : new ProducerEntry(1, (short) 0, -1, 0, -1, List.of(new ProducerEntry.Batch(storedSequence, 0, 0, 0)));
        SequenceGate gate = new SequenceGate();
        short epoch = 0;
        for (String step : steps.split(" ", -1)) {
            if (step.equals("e")) {
                epoch++;
                continue;
            }
            int sequence = Integer.parseInt(step.substring(1));
            assertThat(gate.admit(epoch, sequence, 1, stored, false)).as(step).isEqualTo(step.charAt(0) != '-');
            if (step.charAt(0) == '!') {
                gate.onFailed(epoch, sequence);
            }
        }
    }
}
